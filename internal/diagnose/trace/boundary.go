package trace

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// boundaryCall is a call to a pod or a Service that only some EgressPolicies count as inside the cluster.
type boundaryCall struct {
	backend, host string
	address       netip.Addr // invalid if it is unknown
	isOutside     func(*mesh.Egress) bool
	note, doubt   string
}

// decidePodEgress decides a call to the address of a pod that is neither in the mesh nor behind a Service.
func (a *attempt) decidePodEgress(to pod, callers []pod) {
	if a.exclusion(to) == "" || a.hasService(to) {
		return
	}
	watched := len(a.installation.Watched) == 0 || slices.Contains(a.installation.Watched, to.Pod.Namespace)
	address, _ := netip.ParseAddr(a.request.address) // the pod was found by it
	a.decideBoundary(callers, boundaryCall{
		backend: a.Outcomes[0].Backend, host: a.request.address, address: address,
		isOutside: func(e *mesh.Egress) bool { return e != nil && (!e.Boundary.AllPods || !watched) },
		note:      to.Owner.String() + " is neither in the mesh nor behind a Service of the input, so it counts as outside the cluster without allowClusterPods",
	})
}

func (a *attempt) hasService(p pod) bool {
	return slices.ContainsFunc(a.keys, func(k object.Key) bool {
		s, is := a.in.Objects[k].(*corev1.Service)
		return is && len(s.Spec.Selector) > 0 && len(tcpPorts(s)) > 0 && analyze.PodQuery{Namespace: s.Namespace, Labels: s.Spec.Selector}.Matches(p.Pod)
	})
}

// decideServiceEgress decides a call without routes to the cluster IP of a Service without a selector.
func (a *attempt) decideServiceEgress(s *corev1.Service, callers []pod) {
	d := a.in.Documents[serviceName(s).Object(object.Service)]
	if d == nil || !meshcheck.MayLeadOutside(s) {
		return
	}
	byPort := a.in.OutsideEndpoints(s)
	endpoints := byPort[tcpPort(s, a.request.port).Name]
	call := boundaryCall{
		backend: a.Outcomes[0].Backend, host: s.Name + "." + s.Namespace + ".svc.cluster.local",
		note: "with checkServiceEndpoints, " + a.Service + " counts as outside the cluster unless allowed CIDRs have all of its outside endpoints",
	}
	if written, valid := d.Object.(*corev1.Service); valid { // the analysis may have made up the address of s
		call.address, _ = netip.ParseAddr(written.Spec.ClusterIP)
	}
	if byPort == nil {
		endpoints = []netip.AddrPort{{}} // no CIDR has it
		call.doubt = "the input has no EndpointSlice of " + a.Service
	}
	call.isOutside = func(e *mesh.Egress) bool { return e.ExcludesService(endpoints) }
	a.decideBoundary(callers, call)
}

// decideBoundary adds a decision for each caller whose policies count the destination as outside.
func (a *attempt) decideBoundary(callers []pod, to boundaryCall) {
	for _, p := range callers {
		s := a.policiesOf(object.EgressPolicy, p)
		sum := podpolicy.SumEgress(s.list)
		if !to.isOutside(sum.Rules) && !to.isOutside(sum.Audit) || a.exclusion(p) != "" {
			continue
		}
		call := a.outsideCall(to.host, p)
		call.Address = to.address
		ruling := func(policies podPolicies, e *mesh.Egress) Ruling {
			if e != nil && !to.isOutside(e) {
				return Ruling{Verdict: Allowed, Reason: NoPolicy, Message: "the destination counts as inside the cluster"}
			}
			return a.egressRuling(policies, e, call)
		}
		d := Decision{Backend: to.backend, Egress: true, Port: call.Port, Ruling: ruling(s.enforced(), sum.Rules)}
		if sum.Audit != nil {
			d.withAudit(ruling(s.where(func(p podpolicy.Policy) bool { return p.Audit }), sum.Audit))
		}
		d.doubt(s.doubt)
		d.doubt(to.doubt)
		a.note("%s", to.note)
		a.addDecision(d, p)
	}
}
