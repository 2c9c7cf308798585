package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"aether.io/aether/internal/mesh/agent/budget"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/model/mesh"
)

func (p *pod) ref() warning.Pod { return warning.Pod{Namespace: p.Namespace, Name: p.Name, UID: p.uid} }

// Served returns the pods in which Envoy can have connections.
func (r *Reconciler) Served() []budget.Pod { return *cmp.Or(r.served.Load(), new([]budget.Pod)) }

// publishServed spares the callers of Served the wait for a step.
func (r *Reconciler) publishServed() {
	var served []budget.Pod
	for _, p := range r.pods {
		if p.worker == nil {
			continue
		}
		one := budget.Pod{Pod: p.ref(), Netns: p.sandbox.NetNS, IPs: p.sandbox.IPs, Slot: r.c.Plan.Slot}
		if p.EgressListening {
			one.EgressPorts = one.Slot.EgressPorts()
		}
		served = append(served, one)
	}
	r.served.Store(&served)
}

// joined returns about when the pod joined the mesh. The sandbox's file keeps that time across agents.
func (p *pod) joined() time.Time { return cmp.Or(p.sandbox.Since, p.known) }

// admitGrants limits the grants that the pods of each namespace have on the node, because each is a filter
// chain in Envoy. Older pods come first, and current grants before outside destinations and former grants.
// An omitted grant is denied.
func (r *Reconciler) admitGrants() {
	all := slices.SortedFunc(maps.Values(r.pods), func(a, b *pod) int { return cmp.Or(a.joined().Compare(b.joined()), cmp.Compare(a.uid, b.uid)) })
	pods := slices.DeleteFunc(slices.Clone(all), func(p *pod) bool {
		free := r.c.MaxGrants == 0 || p.Access == nil || p.want.Listeners == lifecycle.NoListeners
		if free {
			p.admitted = p.Access
		}
		return free
	})
	free, limited := map[string]int{}, make([]*mesh.Access, len(pods))
	for _, p := range all {
		free[p.Namespace] = r.c.MaxGrants
	}
	for i, p := range pods {
		limited[i] = p.Access.Limit(free[p.Namespace])
		free[p.Namespace] -= limited[i].Size()
	}
	r.admitEgress(all, free)
	for i, p := range pods {
		a := limited[i].WithEarlier(p.Access, free[p.Namespace])
		free[p.Namespace] -= len(a.Former) + len(a.Narrowed)
		if !reflect.DeepEqual(a, p.admitted) { // the planner compares pointers
			p.admitted = a
		}
		if a.Size() < p.Access.Size() {
			r.c.Warn(p.ref(), mesh.ReasonGrantsExceeded, fmt.Sprintf("the pod denies callers that its AccessPolicies allow, or does not audit them, because the pods of namespace %s on this node have more than "+
				"%d pairs of caller and port, or rules of that size, together; allow whole namespaces, omit ports, or raise the Helm value mesh.agent.envoy.resources.limits.memory", p.Namespace, r.c.MaxGrants))
		}
	}
}
