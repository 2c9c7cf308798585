package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/cli/top"
)

// The bounds of --interval. A proxy stops recording two minutes after the last reading.
const (
	minTopInterval = time.Second
	maxTopInterval = time.Minute
)

// topOptions holds the options of the "top" command.
type topOptions struct {
	at       target
	filter   top.Filter
	interval duration
	once     bool
}

func topCommand(env Environment) *cobra.Command {
	o := topOptions{at: target{env: env}, interval: duration(2 * time.Second)}
	cmd := &cobra.Command{
		Use:   "top [routes|services]",
		Short: "Show live request rates, success rates and latency",
		Long: `Show requests per second, success rate, p50 and p99 latency, and the use of mTLS.

  routes    one row for each HTTPRoute, GRPCRoute and Ingress, on a Gateway or in the mesh
  services  one row for each caller and Service; TCP pairs show connections instead, and a
            further table shows the calls that an AccessPolicy or an EgressPolicy denies

Without an argument, the command shows both. A caller is a Gateway or a ServiceAccount. The
figures cover the last 10 s, or the interval if that is longer, and omit idle rows.

Below the tables are the hosts and paths that matched no route, and the most frequent cause of
each row's failures with its fix.

A port that the mesh carries as TCP has no request figures, even if it serves HTTP. This command
does not change how a port is carried; "aetherctl get workloads" shows the reason.

The figures come from the proxies and agents, which record requests only while the command runs
and for two minutes afterwards. Pods that cannot be read are listed under INCOMPLETE.

On a terminal the tables refresh in place. Otherwise each refresh is appended, and -o json
prints one line for each.

On a cluster you need permission to list pods and create pods/portforward.`,
		Example: `  aetherctl top
  aetherctl top services -n shop
  aetherctl top routes --once -o json`,
		ValidArgs: []string{"routes", "services"},
		Args:      cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(args); err != nil {
				return err
			}
			err := o.run(cmd.Context(), cmd.OutOrStdout())
			if cmd.Context().Err() != nil && !o.once {
				return nil // an interrupt is the normal way to stop
			}
			return err
		},
	}
	o.at.flags(cmd)
	s := cmd.Flags()
	s.StringSliceVarP(&o.filter.Namespaces, "namespace", "n", nil, "show only rows whose route, Gateway, caller or Service is in these namespaces (default: all)")
	allNamespacesFlag(cmd, "show all namespaces, even with -n", func() { o.filter.Namespaces = nil })
	s.Var(&o.interval, "interval", "time between refreshes, from 1s to 1m")
	s.BoolVar(&o.once, "once", false, "measure for 10 s, or for the interval if that is longer, print the result and exit")
	return cmd
}

func (o *topOptions) complete(args []string) error {
	o.filter.NoServices, o.filter.NoRoutes = slices.Contains(args, "routes"), slices.Contains(args, "services")
	if len(args) > 0 && o.filter.NoRoutes == o.filter.NoServices {
		return fmt.Errorf("unknown view %q: use routes or services, or omit it for both", args[0])
	}
	if d := time.Duration(o.interval); d < minTopInterval || d > maxTopInterval {
		return fmt.Errorf("--interval %s: must be between 1s and 1m", d)
	}
	for _, namespace := range o.filter.Namespaces {
		if problems := validation.IsDNS1123Label(namespace); len(problems) > 0 {
			return fmt.Errorf("--namespace %q: %s", namespace, problems[0])
		}
	}
	if o.once {
		o.interval = max(o.interval, duration(top.MinWindow))
	}
	return nil
}

func (o *topOptions) run(ctx context.Context, out io.Writer) error {
	i, err := o.at.dial()
	if err != nil {
		return err
	}
	defer i.Close()
	session := top.NewSession(i)
	defer session.Close()
	if err := session.Start(ctx); err != nil {
		return err
	}
	o.announce(out)
	// The pause follows each poll, so that a slow fleet is not read without a break.
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Duration(o.interval)):
		}
		report, err := session.Refresh(ctx, o.filter)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && o.once: // a live view shows the failures and continues
			return err
		}
		if err := o.print(out, report); err != nil || o.once {
			return err
		}
	}
}

// screen returns the size of the terminal to refresh in place, if there is one.
func (o *topOptions) screen(out io.Writer) (width, height int, found bool) {
	file, is := out.(*os.File)
	if !is || o.once || o.at.output != "" {
		return 0, 0, false
	}
	width, height, err := term.GetSize(int(file.Fd()))
	return width, height, err == nil && width > 0 && height > 0
}

func (o *topOptions) announce(out io.Writer) {
	if _, _, found := o.screen(out); found {
		fmt.Fprintf(out, "Measuring for %s...\n", &o.interval)
	}
}

func (o *topOptions) print(out io.Writer, r top.Report) (err error) {
	switch width, height, found := o.screen(out); {
	case found:
		_, err = io.WriteString(out, r.Screen(width, height))
	case o.at.output != "" && o.once:
		err = printJSON(out, r)
	case o.at.output != "":
		err = json.NewEncoder(out).Encode(r)
	case o.once:
		_, err = io.WriteString(out, r.Text())
	default:
		_, err = fmt.Fprintln(out, r.Text())
	}
	return err
}
