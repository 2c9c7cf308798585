package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/validation"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing"
)

// findings holds the object statuses and problems that a controller reports.
type findings struct {
	docs     []inspect.StatusDocument
	idle     []string            // objects that have no status because they are not attached to anything
	parents  map[string][]string // the parentRefs of each route in idle
	settled  bool                // the controller has finished computing statuses
	problems []problem
	lagging  []fleet.Proxy // proxies that are not running the current configuration
	replicas []fleet.Replica
	proxies  []fleet.Proxy
	unseen   []string // replicas whose proxies or problems are missing
	cluster  bool     // on a cluster, unknown fields are reported only in status
}

// settleTimeout is how long to wait for the controller to finish computing statuses.
const settleTimeout = time.Second

// findings fetches statuses, problems and lagging proxies. It waits up to settleTimeout for the
// statuses to settle.
func (i *instance) findings(ctx context.Context) (findings, error) {
	var all inspect.Statuses
	for began := time.Now(); ; {
		all = inspect.Statuses{}
		if err := i.controller.Get(ctx, inspect.StatusPath, &all); err != nil {
			return findings{}, err
		}
		if all.Settled || time.Since(began) > settleTimeout {
			break
		}
		select {
		case <-ctx.Done():
			return findings{}, ctx.Err()
		case <-time.After(settleTimeout / 20):
		}
	}
	f := findings{docs: all.Documents, idle: all.Idle, parents: all.Parents, settled: all.Settled, cluster: i.cluster != nil}
	if err := i.controller.Get(ctx, inspect.ProblemsPath, &f.problems); err != nil {
		return f, err
	}
	if err := i.controller.Get(ctx, inspect.ProxiesPath, &f.proxies); err != nil {
		return f, err
	}
	f.lagging = slice.Filter(f.proxies, func(p fleet.Proxy) bool { return p.Laggard != "" })
	var err error
	f.replicas, err = i.replicas(ctx)
	f.addReplicaProblems(ctx, i)
	return f, err
}

// problemLines returns one line for each problem with an object, a file or a proxy.
func (f findings) problemLines() []string {
	var list []string
	for _, d := range f.docs {
		lines := printer.Problems(d)
		if f.cluster {
			lines = append(lines, printer.UnknownFields(d)...)
		}
		for _, t := range lines {
			list = append(list, printer.ObjectName(d)+": "+t)
		}
	}
	for _, o := range f.idle {
		why := "has no status yet"
		if f.settled {
			why = printer.NoEffectReason(o, f.parents[o])
		}
		list = append(list, o+": "+why)
	}
	for _, p := range f.problems {
		if p.Severity != ignored {
			list = append(list, p.String())
		}
	}
	for _, p := range f.lagging {
		name := "proxy " + p.ID
		if isAgent(p) {
			name = "agent " + p.ID + " on node " + p.Node
		}
		list = append(list, fmt.Sprintf("%s: out of date since %s: %s", name, p.LaggardFrom.UTC().Format(time.RFC3339), p.Laggard))
	}
	return append(list, f.unseen...)
}

// ignoredLines returns one line for each document or optional CRD that Aether ignores.
func (f findings) ignoredLines() []string {
	var list []string
	for _, p := range f.problems {
		if p.Severity == ignored {
			list = append(list, p.String())
		}
	}
	return list
}

// query selects objects. An empty field matches everything.
type query struct{ kind, namespace, name string }

// parseQuery accepts KIND, KIND NAME, KIND NAMESPACE/NAME, or Kind/namespace/name as printed in
// tables.
func parseQuery(args []string, namespace string) (query, error) {
	q := query{namespace: namespace}
	if namespace != "" {
		if err := checkNamespace(namespace); err != nil {
			return q, fmt.Errorf("-n: %w", err)
		}
	}
	switch len(args) {
	case 0:
		return q, nil
	case 1:
		q.kind, q.name, _ = strings.Cut(args[0], "/")
	default:
		q.kind, q.name = args[0], args[1]
	}
	if ns, name, both := strings.Cut(q.name, "/"); both {
		if namespace != "" && namespace != ns {
			return q, fmt.Errorf("the namespace in %s conflicts with -n %s", strings.Join(args, " "), namespace)
		}
		q.namespace, q.name = ns, name
	}
	return q, nil
}

// checkNamespace rejects an invalid namespace name.
func checkNamespace(name string) error {
	if len(validation.ValidateNamespaceName(name, false)) == 0 {
		return nil
	}
	text := fmt.Sprintf("%q is not a valid namespace name", name)
	if lower := strings.ToLower(name); len(validation.ValidateNamespaceName(lower, false)) == 0 {
		text += "; did you mean " + lower + "?"
	}
	return errors.New(text)
}

func (q query) matches(object string) bool {
	kind, namespace, name := splitObjectName(object)
	return (q.kind == "" || sameKind(kind, q.kind)) && (q.namespace == "" || q.namespace == namespace) && (q.name == "" || q.name == name)
}

// splitObjectName splits Kind/namespace/name or Kind/name.
func splitObjectName(object string) (kind, namespace, name string) {
	kind, name, _ = strings.Cut(object, "/")
	if ns, n, both := strings.Cut(name, "/"); both {
		return kind, ns, n
	}
	return kind, "", name
}

// objects returns the sorted names of all objects that the findings mention.
func (f findings) objects() []string {
	list := slices.Clone(f.idle)
	for _, d := range f.docs {
		list = append(list, printer.ObjectName(d))
	}
	for _, p := range f.problems {
		if p.Object != "" && p.Severity != ignored {
			list = append(list, p.Object)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// pick returns the findings that match q, or an error if q names a kind and nothing matches. It
// includes problems with unreadable files, because such a file may contain a matching object.
func (f findings) pick(q query) (findings, error) {
	if q == (query{}) {
		return f, nil
	}
	objects := f.objects()
	if q.kind != "" && !slices.ContainsFunc(objects, q.matches) {
		return f, q.notFound(objects)
	}
	return findings{
		settled: f.settled,
		parents: f.parents,
		cluster: f.cluster,
		docs:    slice.Filter(f.docs, func(d inspect.StatusDocument) bool { return q.matches(printer.ObjectName(d)) }),
		idle:    slice.Filter(f.idle, q.matches),
		problems: slice.Filter(f.problems, func(p problem) bool {
			return p.Severity != ignored && (p.Object == "" || slices.ContainsFunc(p.concerns(), q.matches))
		}),
	}, nil
}

// maxListed limits the number of names listed in one message.
const maxListed = 10

// notFound returns the error for a query that matched nothing, listing the alternatives.
func (q query) notFound(objects []string) error {
	var kinds, names []string
	for _, o := range objects {
		kind, namespace, name := splitObjectName(o)
		kinds = append(kinds, kind)
		if sameKind(kind, q.kind) {
			names = append(names, strings.TrimPrefix(namespace+"/"+name, "/"))
		}
	}
	slices.Sort(kinds)
	if kinds = slices.Compact(kinds); len(kinds) == 0 {
		return errors.New("no object has a status")
	}
	if len(names) == 0 {
		return q.kindNotFound(kinds)
	}
	names = abridge.List(names, maxListed)
	want := strings.Trim(q.namespace+"/"+q.name, "/")
	if q.name == "" {
		want = "in namespace " + q.namespace
	}
	return fmt.Errorf("no status found for %s %s; available: %s", q.kind, want, strings.Join(names, ", "))
}

// kindNotFound returns the error for a kind without objects, listing the kinds that have some.
func (q query) kindNotFound(kinds []string) error {
	some := strings.Join(kinds, ", ")
	var known []string
	for _, k := range routing.Kinds() {
		if known = append(known, string(k.Kind)); sameKind(string(k.Kind), q.kind) {
			return fmt.Errorf("no object of kind %s has a status; kinds with a status: %s", q.kind, some)
		}
	}
	if like, near := spelling.Nearest(q.kind, known); near {
		return fmt.Errorf("unknown kind %s; did you mean %s? Kinds with a status: %s", q.kind, like, some)
	}
	return fmt.Errorf("no status or problem found for %s; kinds with a status: %s", q.kind, some)
}

// shortNames maps the short names declared in CRDs to lowercase kinds.
func shortNames() map[string]string {
	return map[string]string{"gc": "gatewayclass", "gtw": "gateway", "ing": "ingress", "lset": "listenerset", "btlspolicy": "backendtlspolicy", "mc": "meshconfig"}
}

// sameKind reports whether typed is the singular, plural or short name of kind, ignoring case.
func sameKind(kind, typed string) bool {
	kind, typed = strings.ToLower(kind), strings.ToLower(typed)
	return typed == kind || typed == kind+"s" || typed == kind+"es" || strings.TrimSuffix(kind, "y")+"ies" == typed || shortNames()[typed] == kind
}
