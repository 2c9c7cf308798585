package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/plural"
)

// checkOptions holds the options of the check command.
type checkOptions struct {
	at      target
	pre     bool
	plan    check.Plan
	timeout time.Duration
}

func checkCommand() *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Find out why a proxy is not ready, or whether a cluster is ready for Aether",
		Long: `Run named checks against the installation in a cluster, and print the fix for each problem.

Each check is ok, a warning, failed or skipped. Causes come before their effects, so start with
the first failure. A check is skipped if an earlier failure explains it, if the installation
does not use the feature, or if it cannot run, for example without a permission. The last check
lists every proxy that is not Ready, with its reason.

With --pre, check a cluster before installation. Pass the Helm values that you plan to set as
--gateway-class, --watch-namespaces and --mesh.

The command changes nothing in the cluster and works while the controller is down. For problems
with Gateways and routes, run "aetherctl status". With file arguments or -A, this command is an
alias of "aetherctl analyze".

Exit status: 0 if no check failed, 1 if a check failed, 2 if the command failed.`,
		Example: `  aetherctl check
  aetherctl check -o json
  aetherctl check --pre --mesh`,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		Args:        cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, name := range []string{"mesh", "gateway-class", "watch-namespaces"} {
				if cmd.Flags().Changed(name) && !o.pre {
					return fmt.Errorf("--%s needs --pre: after installation, the settings are read from the cluster", name)
				}
			}
			return o.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	o.at.clusterFlags(cmd, "")
	outputFlag(cmd, &o.at.output, "")
	s := cmd.Flags()
	s.BoolVar(&o.pre, "pre", false, "check the cluster before installation")
	s.BoolVar(&o.plan.Mesh, "mesh", false, "with --pre: also check the requirements of the mesh")
	s.StringVar(&o.plan.GatewayClass, "gateway-class", check.DefaultGatewayClass, "with --pre: the planned Helm value gatewayClass.name")
	s.StringSliceVar(&o.plan.WatchNamespaces, "watch-namespaces", nil, "with --pre: the planned Helm value watchNamespaces (default: all namespaces)")
	s.DurationVar(&o.timeout, "timeout", check.DefaultTimeout, "time limit; checks that need longer are skipped")
	return cmd
}

// ResolveAlias rewrites "check" to "analyze" if the arguments name files or -A. In those forms, "check" is a
// released alias of that command.
func ResolveAlias(args []string) []string {
	at := slices.Index(args, "check")
	if at < 0 {
		return args
	}
	analyze := analyzeCommand()
	analyze.InitDefaultHelpFlag()
	flags := analyze.Flags()
	if flags.Parse(args) != nil || flags.Arg(0) != "check" || flags.NArg() == 1 && !flags.Changed("all") {
		return args
	}
	return slices.Replace(slices.Clone(args), at, at+1, analyze.Name())
}

func (o *checkOptions) validate() error {
	if o.timeout <= 0 {
		return fmt.Errorf("--timeout %s is not positive", o.timeout)
	}
	errs := []error{checkOutput(o.at.output)}
	for _, namespace := range o.plan.WatchNamespaces {
		errs = append(errs, instance.CheckNamespace(namespace))
	}
	if o.at.ReleaseNamespace != "" {
		errs = append(errs, instance.CheckNamespace(o.at.ReleaseNamespace))
	}
	return errors.Join(errs...)
}

func (o *checkOptions) run(ctx context.Context, out io.Writer) error {
	if err := o.validate(); err != nil {
		return err
	}
	client, current, err := o.at.Client()
	if err != nil {
		return err
	}
	c := check.Config{Remote: remote.Config{Client: client, Namespace: o.at.ReleaseNamespace, Context: current}, Timeout: o.timeout}
	if o.pre {
		c.Plan = &o.plan
	}
	report, err := check.Run(ctx, c)
	if err != nil {
		return err
	}
	if o.at.output == "json" {
		err = printJSON(out, report)
	} else {
		err = report.Print(out)
	}
	if failed := report.Failures(); err == nil && len(failed) > 0 {
		return checkError{fmt.Errorf("%s failed; start with %s", plural.Count(len(failed), "check"), failed[0])}
	}
	return err
}
