// Package provision manages Gateway infrastructure: a Service that maps the Gateway's ports to
// internal proxy ports and, for a dedicated Gateway, the objects that run its proxies. The Services
// also record port allocations and the progress of a migration between shared and dedicated proxies,
// so the package needs no other storage.
package provision

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// Input is the state from which a Plan is computed.
type Input struct {
	Namespace string            // release namespace, where the shared proxies' Services live
	Selector  map[string]string // labels of the shared proxies
	Wanted    []infra.Spec
	Existing  []*corev1.Service   // all managed Services, and any others that have a needed name
	Ready     func(key.Name) bool // reports whether a Service has a ready endpoint
	Blocked   map[key.Name]bool   // Gateways whose proxies cannot be provisioned; they get no new Service
	Last      uint32              // most recently allocated shared internal port; 0 if unknown
	Now       time.Time
	Overlap   time.Duration // how long both Services are published during a migration
	Linger    time.Duration // how long the old Service keeps working after that
	// HostPortGateway receives the traffic of the shared proxies' host ports. Optional.
	HostPortGateway key.Name
}

// Plan lists the changes to make.
type Plan struct {
	Apply    []*coreac.ServiceApplyConfiguration // missing or outdated Services
	Delete   []*corev1.Service                   // managed Services that no Gateway needs
	Problems map[key.Name]condition.Problem      // why a Gateway cannot be provisioned
	Stay     map[key.Name]bool                   // Gateways whose dedicated proxies must not be deleted
	Again    time.Time                           // time of the next migration step; zero if none
	Last     uint32                              // pass as Input.Last next time
}

// slot describes one of a Gateway's two possible Services, shared or dedicated.
type slot struct {
	infra.Spec
	at        key.Name
	dedicated bool
	existing  *corev1.Service
}

// ours returns the existing Service if it belongs to this Gateway, else nil.
func (s slot) ours() *corev1.Service {
	if s.existing != nil && infra.ManagedFor(s.existing, s.Gateway) {
		return s.existing
	}
	return nil
}

// planner holds the working state of one Services call.
type planner struct {
	Input
	plan     Plan
	services map[key.Name]*corev1.Service
	used     map[key.Name]bool
	named    map[key.Name]string // the Gateway (namespace/name) entitled to each Service name
}

// Services plans the Services of all Gateways. It never changes a Service that Aether does not manage.
// A Gateway whose Service name is taken gets a problem instead.
//
// A Gateway that moves between shared and dedicated proxies temporarily has two Services. The old one
// is marked superseded once the new one is ready, marked retired after Overlap, and deleted after
// Linger. Annotations on the old Service record when each phase began.
func Services(in Input) Plan {
	p := planner{
		Input: in, services: map[key.Name]*corev1.Service{}, used: map[key.Name]bool{}, named: map[key.Name]string{},
		plan: Plan{Problems: map[key.Name]condition.Problem{}, Stay: map[key.Name]bool{}},
	}
	for _, s := range in.Existing {
		p.services[key.Name{Namespace: s.Namespace, Name: s.Name}] = s
	}
	p.Wanted = slices.SortedFunc(slices.Values(in.Wanted), func(a, b infra.Spec) int { return a.Gateway.Compare(b.Gateway) })
	now, before := map[key.Name]slot{}, map[key.Name]slot{}
	for _, gw := range p.Wanted {
		if gw.Keep {
			continue
		}
		shared, own := p.slots(gw)
		now[gw.Gateway], before[gw.Gateway] = shared, own
		if gw.Dedicated {
			now[gw.Gateway], before[gw.Gateway] = own, shared
		}
		at := now[gw.Gateway].at
		p.used[at] = true
		if old := p.services[at]; p.named[at] == "" || old != nil && infra.ManagedFor(old, gw.Gateway) {
			p.named[at] = gw.Gateway.String()
		}
	}
	p.retainFrozen()
	ports := p.allocate(now, before)
	for _, gw := range p.Wanted {
		if !gw.Keep {
			p.decide(now[gw.Gateway], before[gw.Gateway], ports)
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(p.services), key.Name.Compare) {
		if s := p.services[at]; managed(s) && !p.used[at] {
			p.plan.Delete = append(p.plan.Delete, s)
		}
	}
	return p.plan
}

// managed reports whether Aether created a Service and it is not being deleted.
func managed(s *corev1.Service) bool {
	return s.Labels[infra.ManagedByLabel] == infra.FieldManager && s.Annotations[infra.GatewayAnnotation] != "" && s.DeletionTimestamp == nil
}

// slots returns the two Services that a Gateway may have.
func (p *planner) slots(gw infra.Spec) (shared, own slot) {
	shared = slot{Spec: gw, at: key.Name{Namespace: p.Namespace, Name: infra.SharedName(gw.Gateway, gw.Class)}}
	own = slot{Spec: gw, at: key.Name{Namespace: gw.Gateway.Namespace, Name: infra.DedicatedName(gw.Gateway, gw.Class)}, dedicated: true}
	shared.existing, own.existing = p.services[shared.at], p.services[own.at]
	return shared, own
}

// retainFrozen preserves the Services of Gateways whose infrastructure must not change. decide may
// still delete one if another Gateway is entitled to its name.
func (p *planner) retainFrozen() {
	kept := map[string]key.Name{}
	for _, gw := range p.Wanted {
		if gw.Keep {
			kept[gw.Gateway.String()] = gw.Gateway
			p.plan.Stay[gw.Gateway] = true
		}
	}
	for at, s := range p.services {
		if gw, is := kept[s.Annotations[infra.GatewayAnnotation]]; is && infra.ManagedFor(s, gw) {
			p.used[at] = true
		}
	}
}

// decide plans the changes for one Gateway.
func (p *planner) decide(now, before slot, ports allocations) {
	if old := before.ours(); old != nil {
		now.NodePorts, before.NodePorts = splitNodePorts(now.NodePorts, old)
	}
	if now.existing != nil && now.ours() == nil {
		p.plan.Problems[now.Gateway] = condition.Problemf(gatewayv1.GatewayReasonInvalid, "Service %s already exists and does not belong to this Gateway", now.at)
		// Delete a managed Service whose Gateway is not entitled to the name. The routing graph
		// prevents two Gateways from wanting one name. If it happens anyway, the current owner keeps
		// it.
		if managed(now.existing) && p.named[now.at] == now.Gateway.String() {
			p.plan.Delete = append(p.plan.Delete, now.existing)
		}
	} else if !p.Blocked[now.Gateway] || now.existing != nil {
		p.apply(now, ports, nil)
	}
	if before.ours() == nil {
		return
	}
	stamps, over := p.migrate(now, before)
	if over {
		return // left unmarked, so it is deleted
	}
	p.used[before.at] = true
	if before.dedicated {
		p.plan.Stay[before.Gateway] = true
	}
	p.apply(before, ports, stamps)
}

// migrate advances a migration between Services. It returns the annotations for the old Service, and
// whether the migration is over.
func (p *planner) migrate(now, before slot) (stamps map[string]string, over bool) {
	superseded, is := stamp(before.existing, infra.SupersededAnnotation)
	if !is {
		if now.ours() == nil || len(infra.Addresses(now.existing)) == 0 || !p.Ready(now.at) {
			return nil, false
		}
		superseded = p.Now
	}
	stamps = map[string]string{}
	stamps[infra.SupersededAnnotation] = superseded.UTC().Format(time.RFC3339Nano)
	retired, is := stamp(before.existing, infra.RetiredAnnotation)
	if !is {
		if p.waitUntil(superseded.Add(p.Overlap)) {
			return stamps, false
		}
		retired = p.Now
	}
	stamps[infra.RetiredAnnotation] = retired.UTC().Format(time.RFC3339Nano)
	return stamps, !p.waitUntil(retired.Add(p.Linger))
}

// waitUntil reports whether at is in the future, and if so schedules a reconcile for then.
func (p *planner) waitUntil(at time.Time) bool {
	if !at.After(p.Now) {
		return false
	}
	if p.plan.Again.IsZero() || at.Before(p.plan.Again) {
		p.plan.Again = at
	}
	return true
}

// stamp reads a timestamp annotation. An unparsable value counts as absent.
func stamp(s *corev1.Service, annotation string) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, s.Annotations[annotation])
	return at, err == nil
}

// apply plans the changes for one Service.
func (p *planner) apply(s slot, ports allocations, stamps map[string]string) {
	mapped, ok := ports[s.at]
	if !ok {
		p.plan.Problems[s.Gateway] = condition.Problemf(gatewayv1.GatewayReasonNoResources, "every internal port from %d to %d is taken", infra.FirstPort, infra.LastPort)
		return
	}
	if len(mapped) == 0 { // a Service must have a port
		delete(p.used, s.at)
		return
	}
	next := service(s, p.Selector, mapped, stamps)
	if s.existing == nil || !upToDate(s.existing, next) {
		p.plan.Apply = append(p.plan.Apply, next)
	}
}
