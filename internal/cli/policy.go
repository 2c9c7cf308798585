package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/cli/suggest"
)

func policyCommand() *cobra.Command {
	return group("policy", "Suggest and audit AccessPolicies and EgressPolicies with live traffic", policySuggestCommand(), policyAuditCommand())
}

// suggestOptions holds the options of the "policy suggest" command.
type suggestOptions struct {
	at        target
	namespace string
	duration  duration
}

func policySuggestCommand() *cobra.Command {
	o := suggestOptions{duration: duration(5 * time.Minute)}
	cmd := &cobra.Command{
		Use:   "suggest --namespace NAMESPACE",
		Short: "Watch a namespace's traffic and print least-privilege policies in audit mode",
		Long: `Watch the traffic of a namespace in the mesh, and print one AccessPolicy and one EgressPolicy
for each workload. The policies are in audit mode, so applying them denies nothing. Watching
changes no traffic.

The policies cover only the period that the command has seen. A summary on standard error, and
comments in the YAML, list the callers that had no identity, the workloads that saw no call, the
pods outside the mesh, and the agents that could not be read. An interrupt ends the period early
and prints the policies.

You need permission to list pods and create pods/portforward in the release namespace, and to
list the pods, their controllers and the policies in the watched namespace. If permitted, the
command also lists Services, other pods and ConfigMaps, to find the names of addresses.`,
		Example: `  aetherctl policy suggest --namespace shop --duration 30m > policies.yaml
  kubectl apply -f policies.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(); err != nil {
				return err
			}
			return o.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	o.at.clusterFlags(cmd, "")
	outputFlag(cmd, &o.at.output, ", a List without the comments, or yaml (default: yaml)")
	namespaceFlag(cmd, &o.namespace, "namespace to watch (required)")
	cmd.Flags().Var(&o.duration, "duration", "how long to watch, at least 1s")
	return cmd
}

func (o *suggestOptions) validate() error {
	if o.namespace == "" {
		return errors.New("--namespace is required: name the namespace to watch")
	}
	if problems := validation.IsDNS1123Label(o.namespace); len(problems) > 0 {
		return fmt.Errorf("--namespace %q: %s", o.namespace, problems[0])
	}
	if time.Duration(o.duration) < time.Second {
		return fmt.Errorf("--duration %s: must be at least 1s", &o.duration)
	}
	if o.at.output != "yaml" && checkOutput(o.at.output) != nil {
		return fmt.Errorf("unsupported output format %q: use -o json or -o yaml", o.at.output)
	}
	return nil
}

func (o *suggestOptions) run(ctx context.Context, out, messages io.Writer) error {
	cluster, err := o.at.Installation()
	if err != nil {
		return err
	}
	w, err := suggest.StartWatch(ctx, cluster, o.namespace)
	if err != nil {
		return err
	}
	defer w.Close()
	fmt.Fprintf(messages, "Watching namespace %s for %s. Press Ctrl-C to stop early.\n", o.namespace, &o.duration)
	result := w.Run(ctx, time.Duration(o.duration))
	text, err := result.YAML()
	if err != nil {
		return err
	}
	if o.at.output == "json" {
		err = printJSONList(out, text)
	} else {
		_, err = io.WriteString(out, text)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(messages, result.Summary())
	return err
}
