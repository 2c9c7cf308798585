package status

import (
	"iter"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
)

// Documents returns the latest statuses sorted by key, including those not yet written.
func (e *Engine) Documents() []Document { return e.documents(maps.Values(e.entries)) }

// Notable is like Documents, but omits the routes that are accepted, resolved and programmed. Its cost
// does not depend on the number of those routes.
func (e *Engine) Notable() []Document { return e.documents(maps.Keys(e.notable)) }

// documents iterates over entries while it holds mu.
func (e *Engine) documents(entries iter.Seq[*entry]) []Document {
	var out []Document
	e.mu.Lock()
	for en := range entries {
		if en.current != nil {
			out = append(out, *en.current)
		}
	}
	e.mu.Unlock()
	slices.SortFunc(out, func(a, b Document) int { return a.Key.Compare(b.Key) })
	return out
}

// isHealthyRoute reports whether d is the status of a route or Ingress with only the usual conditions, all true.
func isHealthyRoute(d *Document) bool {
	route, ok := d.Status.(*gatewayv1.RouteStatus)
	if ingress, is := d.Status.(*report.IngressStatus); is {
		route, ok = &ingress.RouteStatus, true
	}
	if !ok {
		return false
	}
	usual := []string{string(gatewayv1.RouteConditionAccepted), string(gatewayv1.RouteConditionResolvedRefs), RouteProgrammed}
	for _, p := range route.Parents {
		for _, c := range p.Conditions {
			if c.Status != metav1.ConditionTrue || !slices.Contains(usual, c.Type) {
				return false
			}
		}
	}
	return true
}

// Missing returns the keys that have no status.
func (e *Engine) Missing(keys []object.Key) []object.Key {
	e.mu.Lock()
	defer e.mu.Unlock()
	var out []object.Key
	for _, k := range keys {
		if en := e.entries[k]; en == nil || en.current == nil {
			out = append(out, k)
		}
	}
	return out
}

// Settled reports whether all events have been processed and all resulting writes have succeeded.
func (e *Engine) Settled() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.queueIsComplete() && e.queue.size() == 0
}

// Backlog returns the number of routes and policies that wait for their status. It returns 0 while any
// other work is outstanding, such as the status of a Gateway.
func (e *Engine) Backlog() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.queueIsComplete() || !e.queue.only(priorityBulk) {
		return 0
	}
	return e.queue.size()
}

// queueIsComplete reports whether all outstanding work is in the queue. The caller holds mu.
func (e *Engine) queueIsComplete() bool {
	outdated := e.proxiesChanged && len(e.unsettled)+len(e.scopes) > 0
	return e.synced && e.sweepAt.IsZero() && !outdated
}
