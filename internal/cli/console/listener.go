package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
)

// listener is a row in the table of a Gateway's listeners.
type listener struct {
	trace.ListenerInfo
	State  badge
	Detail string
}

func ownerOf(l trace.ListenerInfo) object.Key { return l.Parent().Object(l.Parent().Kind) }

func (in inventory) listener(l trace.ListenerInfo) listener {
	if why := in.whyNotServed(l); why != "" {
		return listener{l, badge{bad, "Not served"}, why}
	}
	problems := slice.Filter(in.problems[ownerOf(l)], func(p Problem) bool { return strings.HasPrefix(p.Path, l.Path) })
	for _, k := range l.Secrets {
		problems = append(problems, in.problems[k]...)
	}
	healthy := badge{good, "Listening"}
	if slices.ContainsFunc(l.Secrets, in.objects.isUnread) {
		healthy = accepted()
	}
	return listener{l, worst(problems, in.stateOf(ownerOf(l), healthy)), headline(problems)}
}

// whyNotServed returns "" if a listener is served. It prefers the status, because the analysis does not know the proxies.
func (in inventory) whyNotServed(l trace.ListenerInfo) string {
	for _, part := range in.statuses()[ownerOf(l)] {
		switch c := meta.FindStatusCondition(part.Conditions, "Programmed"); {
		case c == nil || part.Part != printer.Part{Kind: printer.ListenerPart, Name: l.Name}:
		case printer.IsHealthy(*c):
			return ""
		default:
			return cmp.Or(l.NotServed, c.Message, c.Reason)
		}
	}
	return l.NotServed
}

// addListenerProblems reports the listeners that are not served to their routes, whose status does not show them. The
// problem is a warning if another listener serves the route.
func (in inventory) addListenerProblems(routes map[object.Key]*route) {
	hasListeners := func(k object.Key) bool { return k.Kind == object.Gateway || k.Kind == object.ListenerSet }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(in.problems)), hasListeners) {
		return
	}
	served, down := map[object.Key]bool{}, map[object.Key]Problem{}
	for _, l := range in.objects.listeners() {
		why := in.whyNotServed(l)
		p := Problem{
			Title: "a listener of the route is not served", Object: l.Table.Gateway.Object(object.Gateway).String(),
			Message: "listener " + l.Name + ": " + why, Fix: "Resolve the problems on the Gateway's page.",
		}
		for _, k := range l.Routes {
			if why == "" {
				served[k] = true
			} else {
				down[k] = p
			}
		}
	}
	for k, p := range down {
		p.Warning = served[k]
		routes[k].problems = append(routes[k].problems, p)
	}
}

// listeners returns the listeners of all Gateways in a stable order.
func (o *objectIndex) listeners() (list []trace.ListenerInfo) {
	for _, k := range slices.SortedFunc(maps.Keys(o.gateways()), compareNames) {
		list = append(list, o.gateways()[k]...)
	}
	return list
}
