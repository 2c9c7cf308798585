package instance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// Findings holds the object statuses and problems that a controller reports.
type Findings struct {
	Documents []inspect.StatusDocument
	Idle      []string            // objects that have no status because they are not attached to anything
	Parents   map[string][]string // the parentRefs of each route in Idle
	Settled   bool                // the controller has finished computing statuses
	Problems  []Problem
	lagging   []fleet.Proxy // proxies that are not running the current configuration
	replicas  []fleet.Replica
	Proxies   []fleet.Proxy
	Unseen    []string // replicas whose proxies or problems are missing
	cluster   bool     // on a cluster, unknown fields are reported only in status
}

// settleTimeout is how long to wait for the controller to finish computing statuses.
const settleTimeout = time.Second

// Findings fetches statuses, problems and lagging proxies. It waits up to settleTimeout for the
// statuses to settle.
func (i *Instance) Findings(ctx context.Context) (Findings, error) {
	var all inspect.Statuses
	for began := time.Now(); ; {
		all = inspect.Statuses{}
		if err := i.Controller.Get(ctx, inspect.StatusPath, &all); err != nil {
			return Findings{}, err
		}
		if all.Settled || time.Since(began) > settleTimeout {
			break
		}
		select {
		case <-ctx.Done():
			return Findings{}, ctx.Err()
		case <-time.After(settleTimeout / 20):
		}
	}
	f := Findings{Documents: all.Documents, Idle: all.Idle, Parents: all.Parents, Settled: all.Settled, cluster: i.Cluster != nil}
	if err := i.Controller.Get(ctx, inspect.ProblemsPath, &f.Problems); err != nil {
		return f, err
	}
	if err := i.Controller.Get(ctx, inspect.ProxiesPath, &f.Proxies); err != nil {
		return f, err
	}
	f.lagging = slice.Filter(f.Proxies, func(p fleet.Proxy) bool { return p.Laggard != "" })
	var err error
	f.replicas, err = i.Replicas(ctx)
	f.addReplicaProblems(ctx, i)
	return f, err
}

// ProblemLines returns one line for each problem with an object, a file or a proxy.
func (f Findings) ProblemLines() []string {
	var list []string
	for _, d := range f.Documents {
		lines := printer.Problems(d)
		if f.cluster {
			lines = append(lines, printer.UnknownFields(d)...)
		}
		for _, t := range lines {
			list = append(list, printer.ObjectName(d)+": "+t)
		}
	}
	for _, o := range f.Idle {
		why := "has no status yet"
		if f.Settled {
			why = printer.NoEffectReason(o, f.Parents[o])
		}
		list = append(list, o+": "+why)
	}
	for _, p := range f.Problems {
		if p.Severity != Ignored {
			list = append(list, p.String())
		}
	}
	for _, p := range f.lagging {
		name := "proxy " + p.ID
		if IsAgent(p) {
			name = "agent " + p.ID + " on node " + p.Node
		}
		list = append(list, fmt.Sprintf("%s: out of date since %s: %s", name, p.LaggardFrom.UTC().Format(time.RFC3339), p.Laggard))
	}
	return append(list, f.Unseen...)
}

// ignoredLines returns one line for each document or optional CRD that Aether ignores.
func (f Findings) ignoredLines() []string {
	var list []string
	for _, p := range f.Problems {
		if p.Severity == Ignored {
			list = append(list, p.String())
		}
	}
	return list
}

// Objects returns the sorted names of all objects that the findings mention.
func (f Findings) Objects() []string {
	list := slices.Clone(f.Idle)
	for _, d := range f.Documents {
		list = append(list, printer.ObjectName(d))
	}
	for _, p := range f.Problems {
		if p.Object != "" && p.Severity != Ignored {
			list = append(list, p.Object)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Pick returns the findings that match q, or an error if q names a kind and nothing matches. It
// includes problems with unreadable files, because such a file may contain a matching object.
func (f Findings) Pick(q Query) (Findings, error) {
	if q == (Query{}) {
		return f, nil
	}
	objects := f.Objects()
	if q.Kind != "" && !slices.ContainsFunc(objects, q.matches) {
		return f, q.notFound(objects)
	}
	return Findings{
		Settled:   f.Settled,
		Parents:   f.Parents,
		cluster:   f.cluster,
		Documents: slice.Filter(f.Documents, func(d inspect.StatusDocument) bool { return q.matches(printer.ObjectName(d)) }),
		Idle:      slice.Filter(f.Idle, q.matches),
		Problems: slice.Filter(f.Problems, func(p Problem) bool {
			return p.Severity != Ignored && (p.Object == "" || slices.ContainsFunc(p.concerns(), q.matches))
		}),
	}, nil
}

// WithIngressNotes adds the findings about Ingresses that are not problems to the ignored ones: settings that have no
// or another effect, and Ingresses of classes that Aether does not serve.
func (f Findings) WithIngressNotes() Findings {
	f.Problems = slices.Clone(f.Problems)
	note := func(name, text string) {
		f.Problems = append(f.Problems, Problem{Object: name, Message: text, Severity: Ignored})
	}
	for _, d := range f.Documents {
		for _, text := range printer.Notes(d) {
			note(printer.ObjectName(d), text)
		}
	}
	isIngress := func(name string) bool { return strings.HasPrefix(name, string(object.Ingress)+"/") }
	for _, name := range slice.Filter(f.Idle, isIngress) {
		note(name, printer.NoEffectReason(name, nil))
	}
	f.Idle = slices.DeleteFunc(slices.Clone(f.Idle), isIngress)
	return f
}
