package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/plural"
)

func statusCommand(env Environment) *cobra.Command {
	t := target{env: env}
	var namespace string
	var check bool
	cmd := &cobra.Command{
		Use:   "status [KIND [[NAMESPACE/]NAME]]",
		Short: "Show object statuses and current problems",
		Long: `Show the status of all objects or of one kind, or the full status of one object.

A list of problems follows: unhealthy conditions, objects that have no effect, rejected files
and objects, expired certificates, out-of-date proxies and agents, and controller errors. For a
single object, the list has the errors in its current manifest and any unreadable files that might
contain it.

On a cluster, the output covers all controller replicas and lists them. A ready replica that
does not report its proxies, or whose problems cannot be read, is itself a problem.

In standalone mode, a policy or route that Aether does not implement is a problem if it targets
something Aether serves. JSON output lists it under "warnings" of the affected object. On a
cluster, "aetherctl analyze -A" finds such objects.

The command queries the standalone instance selected by --dir or --state-dir, or else the one
running on this machine. It queries a cluster if no instance is running, or if you pass
--kubeconfig, --context or --release-namespace. On a cluster you need permission to list pods
and create pods/portforward. If no controller is available, the command shows the state that
the proxies and agents report.

Problems affect the exit status only with --check.`,
		Example: `  aetherctl status
  aetherctl status --check              # exit with status 1 if there are problems
  aetherctl status httproutes -n shop
  aetherctl status httproute shop
  aetherctl status HTTPRoute/default/shop -o json
  aetherctl status --context production # query a cluster`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 2 {
				return errors.New("too many arguments: specify a kind and an optional name, as in: status httproute default/shop")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			i, err := t.dial()
			if err != nil {
				return err
			}
			defer i.Close()
			found, err := i.Findings(cmd.Context())
			if err != nil {
				return withoutController(cmd.Context(), i, cmd.OutOrStdout(), i.Explain(err))
			}
			q, err := instance.ParseQuery(args, namespace)
			if err != nil {
				return err
			}
			expired, err := load.ExpiredCertificates(cmd.Context(), i, found.Documents)
			if err != nil {
				printWarnings(cmd.ErrOrStderr(), []string{"cannot check whether certificates have expired: " + err.Error()})
			}
			found.Problems = append(found.Problems, expired...)
			if found, err = found.Pick(q); err != nil {
				return err
			}
			found = found.WithIngressNotes()
			if t.output == "json" {
				err = printJSON(cmd.OutOrStdout(), found.WithWarnings())
			} else {
				err = found.Print(cmd.OutOrStdout(), q)
			}
			if err != nil {
				return err
			}
			if n := len(found.ProblemLines()); check && n > 0 {
				return fmt.Errorf("found %s", plural.Count(n, "problem"))
			}
			return nil
		},
	}
	t.flags(cmd)
	namespaceFlags(cmd, &namespace, "show only objects in this namespace",
		"show all namespaces, even with -n")
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there are problems")
	return cmd
}

// withoutController prints the proxies' own view of their health after a controller query failed. The
// returned error always includes that failure.
func withoutController(ctx context.Context, i *instance.Instance, w io.Writer, why error) error {
	if i.Cluster == nil || errors.Is(why, remote.ErrUnreachable) {
		return why
	}
	states, err := i.QueryProxies(ctx)
	switch {
	case err != nil && err.Error() == why.Error(): // report a missing permission only once
		return why
	case err != nil || len(states) == 0:
		return errors.Join(why, err)
	}
	fmt.Fprintln(w, "No controller is available. State reported by the proxies:")
	return errors.Join(why, printProxyStates(w, states, time.Now()))
}

// printProxyStates prints a table of proxy health, with durations measured up to now.
func printProxyStates(w io.Writer, list []instance.ProxyState, now time.Time) error {
	t := printer.NewTable(w, "PROXY", "POD", "RESTARTS", "STATE", "REASON", "FOR", "VERSION")
	for _, p := range list {
		state, since := p.State.State, ""
		if p.Err != nil {
			state = "unknown"
		}
		if !p.State.Since.IsZero() {
			since = now.Sub(p.State.Since).Round(time.Second).String()
		}
		printer.Row(t, p.Pod.Name, p.Pod.State, strconv.Itoa(p.Pod.Restarts), state, p.State.Reason, since, short(p.State.Version))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	printMeshDeadline(w, list, now)
	for _, p := range list {
		if p.Err != nil {
			fmt.Fprintf(w, "\n%s: %v\n", p.Pod.Name, p.Err)
		}
	}
	return nil
}

// printMeshDeadline prints when the first mesh certificate expires, if a proxy without a controller reports one.
func printMeshDeadline(w io.Writer, list []instance.ProxyState, now time.Time) {
	var deadline time.Time
	var pod, bound string
	for _, p := range list {
		switch c := p.State.MeshCertificates; {
		case p.State.State == health.Ready:
		case c == nil:
			bound = " or earlier"
		case !c.NotAfter.IsZero() && (deadline.IsZero() || c.NotAfter.Before(deadline)):
			deadline, pod = c.NotAfter, p.Pod.Name
		}
	}
	when := deadline.UTC().Format(time.RFC3339) + bound
	switch left := deadline.Sub(now); {
	case deadline.IsZero():
	case left <= 0:
		fmt.Fprintf(w, "\nNew mesh connections have been failing since %s, when a certificate of %s expired.\n", when, pod)
	default:
		fmt.Fprintf(w, "\nWithout a controller, new mesh connections start to fail at %s (in %s), when a certificate of %s expires.\n", when, left.Round(time.Second), pod)
	}
}
