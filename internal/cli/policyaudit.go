package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/internal/mesh/observe"
)

// auditOptions holds the options of the "policy audit" command.
type auditOptions struct {
	at     target
	query  policyaudit.Query
	failOn string
}

func policyAuditCommand() *cobra.Command {
	o := auditOptions{query: policyaudit.Query{Wait: policyaudit.StreamWait}}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List the calls that the policies in audit mode would have denied",
		Long: `List the requests, connections, plaintext callers and outside destinations that enforcing the
AccessPolicies and EgressPolicies in audit mode would have denied since they were applied. Each
entry has a count, the first and last time, and the rule to add. Open streams and deleted pods
count. An entry disappears once the policies allow it.

The agents keep the record in memory. The output lists each gap, such as an agent that restarted,
and the result is then never clean. Use --since to check only the time after a gap.

You need permission to list pods and create pods/portforward in the release namespace, to get
the audited namespace, and to list its pods and policies.

Exit status: 1 if a call would be denied or the record is incomplete (see --fail-on), 2 if the
command could not run, otherwise 0.`,
		Example: `  aetherctl policy audit --namespace shop
  aetherctl policy audit --since 24h -o json`,
		Args:        cobra.NoArgs,
		Annotations: map[string]string{errorStatusAnnotation: "2"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(cmd.Flags().Changed("since")); err != nil {
				return err
			}
			return o.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	o.at.clusterFlags(cmd, "")
	outputFlag(cmd, &o.at.output, "")
	s := cmd.Flags()
	namespaceFlags(cmd, &o.query.Namespace, "namespace of the policies (default: all)",
		"audit all namespaces, even with -n")
	s.Var((*duration)(&o.query.Since), "since", "omit the calls and gaps that ended longer ago than this, at least 10s")
	s.StringVar(&o.failOn, "fail-on", "incomplete", "mildest result that causes exit status 1: warning, incomplete, denied or never")
	return cmd
}

func (o *auditOptions) validate(hasSince bool) error {
	problems := validation.IsDNS1123Label(o.query.Namespace)
	switch {
	case o.query.Namespace != "" && len(problems) > 0:
		return fmt.Errorf("--namespace %q: %s", o.query.Namespace, problems[0])
	case hasSince && o.query.Since < 10*time.Second:
		return fmt.Errorf("--since %s: must be at least 10s", o.query.Since)
	case !slices.Contains([]string{"warning", "incomplete", "denied", "never"}, o.failOn):
		return fmt.Errorf("invalid --fail-on %q: use warning, incomplete, denied or never", o.failOn)
	}
	return checkOutput(o.at.output)
}

func (o *auditOptions) run(ctx context.Context, out io.Writer) error {
	cluster, err := o.at.Installation()
	if err != nil {
		return err
	}
	in, err := policyaudit.Read(ctx, cluster, o.query)
	if err != nil {
		return err
	}
	r := in.Report()
	if o.at.output == "json" {
		err = printJSON(out, r)
	} else {
		err = r.WriteText(out)
	}
	fails := map[string]bool{
		"denied": r.Result == policyaudit.Denials, "incomplete": r.Result != policyaudit.Clean,
		"warning": r.Result != policyaudit.Clean || r.Count(observe.EffectWarning) > 0,
	}
	if err == nil && fails[o.failOn] {
		return checkError{fmt.Errorf("the result is %s, which fails --fail-on %s", r.Result, o.failOn)}
	}
	return err
}
