package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// serviceDetail holds the parts that only the page of a Service has.
type serviceDetail struct {
	Problems  []*problemGroup
	Endpoints excerpt[*endpoint]
	Policies  excerpt[policy]
}

// endpoint is a pod of a Service, or an address that belongs to no known pod.
type endpoint struct {
	Name, Address, Node string
	State               badge
	Restarts            int32
	Problem             failure.Explanation // zero for a ready pod
	Membership          string
	Cause               top.Cause // the most frequent one

	traffic []top.RequestRow
}

// Total returns the requests and TCP connections at all ports, or nil if there are none.
func (e *endpoint) Total() *top.RequestRow { return sum(e.traffic) }

func (c *Console) describeService(ctx context.Context, p *page, name key.Name, pods []Workload) *serviceDetail {
	k, traffic := name.Object(object.Service), c.readTraffic(ctx, p)
	c.backends.get(name).want()
	in := c.readInventory(ctx, p, "policies", "the Service's policies")
	b := read(ctx, p, c.backends.get(name), "its pods")
	for _, kind := range []object.Kind{object.Service, object.EndpointSlice, object.Pod} {
		if why := b.Unread[kind]; why != "" {
			p.note(warning, "Cannot read objects of the kind %s: %s", kind, why)
		}
	}
	if _, unread := b.Unread[object.Service]; b.Name != "" && b.Service == nil && !unread {
		p.note(warning, "%s does not exist.", k)
	}
	endpoints := listEndpoints(b, slice.Filter(traffic.Endpoints, func(r top.EndpointRow) bool { return r.Service == name.String() }))
	pods = slice.Filter(pods, func(w Workload) bool { return endpoints[w.Name] != nil })
	selecting := sets.New[object.Key]()
	for _, w := range pods {
		endpoints[w.Name].Membership = w.Membership()
		selecting.Insert(w.Policies...)
	}
	denials := traffic.denialsAt(name.Object(object.AccessPolicy), pods)
	refused := slice.Filter(denials, func(p Problem) bool { return p.Cause == failure.PlaintextRefused }) // no call counts these
	return &serviceDetail{
		Problems: group(withUnavailable(slices.Concat(withTraffic(in.problems[k], traffic.problems[k]), refused), b), shownProblems),
		Policies: excerptOf(slice.Filter(in.policies(), func(p policy) bool { return selecting.Has(p.Key) || slices.Contains(p.Targets, k) })),
		Endpoints: excerptOf(slices.SortedFunc(maps.Values(endpoints), func(a, b *endpoint) int {
			return cmp.Or(problemsFirst(a.State, b.State), cmp.Compare(a.Name, b.Name))
		})),
	}
}

// withUnavailable adds the ports without an endpoint, unless a problem has the same cause. No proxy counts the calls of
// meshed pods to such ports.
func withUnavailable(problems []Problem, b failure.Backend) []Problem {
	if b.Service == nil {
		return problems
	}
	for _, port := range b.Service.Spec.Ports {
		e, found := b.Unavailable(uint16(port.Port))
		if found && !slices.ContainsFunc(problems, func(p Problem) bool { return p.Cause == e.Cause }) {
			problems = append(problems, explained(e))
		}
	}
	return problems
}

// listEndpoints joins the pods of a Service with its traffic, by name.
func listEndpoints(b failure.Backend, rows []top.EndpointRow) map[string]*endpoint {
	byName := map[string]*endpoint{}
	for _, pod := range b.Selected() {
		e := &endpoint{Name: pod.Name, Address: pod.Status.PodIP, Node: pod.Spec.NodeName, State: podBadge(failure.PodState(pod))}
		for _, c := range pod.Status.ContainerStatuses {
			e.Restarts += c.RestartCount
		}
		e.Problem, _ = failure.PodProblem(pod)
		byName[pod.Name] = e
	}
	for _, r := range rows {
		_, name, _ := strings.Cut(r.Endpoint.Pod, "/")
		name = cmp.Or(name, r.Endpoint.Address)
		e := cmp.Or(byName[name], &endpoint{Name: name, State: badge{neutral, "Unknown"}})
		byName[name] = e
		e.traffic = append(e.traffic, top.RequestRow{Requests: r.Requests, Failures: r.Failures, RequestsPerSecond: r.RequestsPerSecond})
		if len(r.Causes) > 0 && r.Causes[0].Count > e.Cause.Count {
			e.Cause = r.Causes[0]
		}
		if r.Failures > 0 && e.State.Tone == good {
			e.State = badge{warning, "Ready, with failures"}
		}
	}
	return byName
}

func podBadge(state string) badge {
	switch state {
	case "Ready":
		return badge{good, state}
	case "Terminating", "Succeeded", "ContainerCreating", "PodInitializing":
		return badge{neutral, state}
	}
	return badge{bad, state}
}
