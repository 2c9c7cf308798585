package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/process/run"
)

// tapInterval is the pause between polls.
const tapInterval = 500 * time.Millisecond

// maxAdvice limits the lines that a tap remembers having printed.
const maxAdvice = 1000

// tapOptions holds the options of the "tap" command.
type tapOptions struct {
	at        target
	filter    tap.Filter
	namespace string
	limit     int
}

func tapCommand(env Environment) *cobra.Command {
	o := tapOptions{at: target{env: env}}
	cmd := &cobra.Command{
		Use:   "tap route|httproute|grpcroute|ingress|service|gateway [NAMESPACE/]NAME",
		Short: "Show the live requests of a route or Service",
		Long: `Show each HTTP and gRPC request of a route or a Service when it ends, from Gateways and from
meshed pods. The kind "route" stands for an HTTPRoute, a GRPCRoute or an Ingress. For a
Gateway, the command shows the requests that match no route.

A failed request shows its cause. The fix is printed once on standard error, where a Service's
ports without ready pods and its refused callers outside the mesh are also reported.

The output has the method, host and path that the client sent. It has no queries, path
parameters, headers or bodies.

The requests come from the proxies and agents, so the command also works while the controller
is down. It changes no listener and closes no connection. Dropped requests and pods that cannot
be read are reported on standard error. With -o json, each request is one line of JSON.

On a cluster you need permission to list pods and create pods/portforward.`,
		Example: `  aetherctl tap route shop/cart
  aetherctl tap service cart -n shop --status 5xx
  aetherctl tap gateway edge/web
  aetherctl tap HTTPRoute/shop/cart --status failed --limit 10 -o json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(args); err != nil {
				return err
			}
			if err := o.run(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()); cmd.Context().Err() == nil {
				return err
			}
			return nil // an interrupt is the normal way to stop
		},
	}
	o.at.flags(cmd)
	s := cmd.Flags()
	namespaceFlag(cmd, &o.namespace, "namespace of the route, Service or Gateway (default: default)")
	s.StringVar(&o.filter.Status, "status", "", "show only these results: codes such as 404, classes such as 5xx, 0 for no response, or failed; separated by commas")
	s.IntVar(&o.limit, "limit", 0, "exit after this many requests (default: run until interrupted)")
	return cmd
}

func (o *tapOptions) complete(args []string) error {
	q, err := instance.ParseQuery(args, o.namespace)
	switch {
	case err != nil:
		return err
	case q.Name == "" || len(args) > 2:
		return errors.New("specify a kind and a name, as in: tap route shop/cart")
	case o.limit < 0:
		return fmt.Errorf("--limit %d: must not be negative", o.limit)
	}
	name := cmp.Or(q.Namespace, "default") + "/" + q.Name
	switch kind := slices.IndexFunc(tap.RouteKinds, func(kind string) bool { return instance.SameKind(kind, q.Kind) }); {
	case kind >= 0:
		o.filter.RouteKind, o.filter.Route = tap.RouteKinds[kind], name
	case instance.SameKind("Route", q.Kind):
		o.filter.Route = name
	case instance.SameKind("Service", q.Kind) || q.Kind == "svc":
		o.filter.Service = name
	case instance.SameKind("Gateway", q.Kind):
		o.filter.Gateway = name
	default:
		return fmt.Errorf("cannot tap kind %q: use route, httproute, grpcroute, ingress, service or gateway", q.Kind)
	}
	return o.filter.Validate()
}

func (o *tapOptions) run(ctx context.Context, out, messages io.Writer) error {
	i, err := o.at.dial()
	if err != nil {
		return err
	}
	defer i.Close()
	session := tap.NewSession(i, o.filter)
	defer session.Close() //nolint:contextcheck // the tap must also stop after an interrupt
	batch, err := session.Poll(ctx)
	if err != nil {
		return err
	}
	notes, err := tap.Check(ctx, i, o.filter)
	if err != nil {
		return err
	}
	p := tapPrinter{tapOptions: o, out: out, messages: messages, advised: map[string]bool{}}
	for _, note := range notes {
		p.note("%s", note)
	}
	subject := tap.Subject(o.filter)
	if o.filter.Gateway != "" {
		subject += " that match no route"
	}
	p.note("waiting for the requests of %s", subject)
	if o.at.output == "" {
		fmt.Fprintln(out, tap.Header(o.filter))
	}
	for {
		if done, err := p.print(batch); done || err != nil {
			return err
		}
		_ = run.Sleep(ctx, tapInterval) // ctx is checked below
		batch, _ = session.Poll(ctx)    // the batch lists the failures
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

// tapPrinter prints the batches of a tap.
type tapPrinter struct {
	*tapOptions
	out, messages io.Writer

	printed int
	gaps    []instance.Gap // those of the last batch, which are not repeated
	advised map[string]bool
}

func (p *tapPrinter) note(format string, args ...any) {
	fmt.Fprintln(p.messages, "aetherctl: "+printer.OneLine(fmt.Sprintf(format, args...)))
}

// advise prints each line only once.
func (p *tapPrinter) advise(lines ...string) {
	if len(p.advised) >= maxAdvice {
		clear(p.advised)
	}
	for _, line := range lines {
		if !p.advised[line] {
			p.advised[line] = true
			p.note("%s", line)
		}
	}
}

// print reports whether the limit is reached.
func (p *tapPrinter) print(b tap.Batch) (done bool, err error) {
	for _, gap := range b.Incomplete {
		if !slices.Contains(p.gaps, gap) {
			p.note("incomplete: %s: %s", gap.Source, gap.Message)
		}
	}
	if p.gaps = b.Incomplete; b.Dropped > 0 {
		p.note("dropped %s that arrived too fast; narrow the tap with --status", plural.Count(int(b.Dropped), "request"))
	}
	for _, e := range b.Unavailable {
		p.advise(e.String())
		p.advise(e.Advice()...)
	}
	for _, r := range b.Refused {
		p.note("refused %s: %s", plural.Count(int(r.Count), "connection"), r.Cause)
		p.advise(r.Cause.Advice()...)
	}
	for _, r := range b.Requests {
		if p.at.output != "" {
			err = json.NewEncoder(p.out).Encode(r)
		} else {
			r.Time = r.Time.Local()
			_, err = fmt.Fprintln(p.out, tap.Line(p.filter, r))
		}
		if r.Cause != nil && p.at.output == "" {
			p.advise(r.Cause.Advice()...)
		}
		if p.printed++; err != nil || p.printed == p.limit {
			return true, err
		}
	}
	return false, nil
}
