package plan

import (
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
)

// carriage returns how a Service port is carried if it is captured.
func (p *Planner) carriage(s *meshv1.Service, port *meshv1.Port) mesh.Carriage {
	use := mesh.PortUse{
		Declared: port.GetHttp(), OnDemand: p.onDemand[s.GetNamespace()],
		Routed: p.parents[portKey{serviceName(s), port.GetPort()}] > 0, Observed: p.observed[s.GetNamespace()],
	}
	if s.HttpOnDemand != nil {
		use.OnDemand = s.GetHttpOnDemand()
	}
	return use.Carriage()
}

// setObserved records whether the telemetry of a namespace needs HTTP. The first such namespace makes every
// on-demand port an Observed destination.
func (p *Planner) setObserved(namespace string, observed bool) {
	if p.observed[namespace] == observed {
		return
	}
	wasEmpty := len(p.observed) == 0
	if p.observed[namespace] = true; !observed {
		delete(p.observed, namespace)
	}
	for name := range p.services() {
		if wasEmpty || len(p.observed) == 0 || p.inSpace[namespace][name] {
			p.touchService(name)
		}
	}
}

// declaration is the protocol that a Service port declares for a port of a local pod.
type declaration struct {
	port   uint32
	opaque bool // otherwise HTTP
}

// declarations indexes the declarations of all Services.
type declarations struct {
	byService map[string]map[podKey][]declaration
	byPod     map[podKey]map[declaration]int
}

func newDeclarations() declarations {
	return declarations{byService: map[string]map[podKey][]declaration{}, byPod: map[podKey]map[declaration]int{}}
}

// httpPorts returns the ports that are declared as HTTP and as no other protocol, sorted.
func (d declarations) httpPorts(pod podKey) (ports []uint32) {
	for one := range d.byPod[pod] {
		if !one.opaque && d.byPod[pod][declaration{one.port, true}] == 0 {
			ports = append(ports, one.port)
		}
	}
	slices.Sort(ports)
	return ports
}

// set replaces the declarations of a Service, and marks the pods whose ports may have changed.
func (d declarations) set(service string, now map[podKey][]declaration, changed map[podKey]bool) {
	add := func(all map[podKey][]declaration, n int) {
		for pod, list := range all {
			if d.byPod[pod] == nil {
				d.byPod[pod] = map[declaration]int{}
			}
			for _, one := range list {
				changed[pod] = count(d.byPod[pod], one, n) || changed[pod]
			}
			if len(d.byPod[pod]) == 0 {
				delete(d.byPod, pod)
			}
		}
	}
	add(now, 1)
	add(d.byService[service], -1)
	if d.byService[service] = now; len(now) == 0 {
		delete(d.byService, service)
	}
}

// updateDeclarations indexes the Services that Flush is about to recompute, and adds the affected pods to its work.
func (p *Planner) updateDeclarations() {
	changed := map[podKey]bool{}
	for u := range p.dirty {
		if u.kind == serviceUnit {
			p.declared.set(u.name.Name, p.declarationsOf(p.service(u.name.Name)), changed)
		}
	}
	if len(changed) == 0 {
		return
	}
	for sandbox, pod := range p.pods {
		if changed[podKey{pod.Namespace, pod.Name}] {
			p.dirty[unitOf(podUnit, sandbox)] = true
		}
	}
}

// declarationsOf returns the declarations of a Service. Only one with a cluster IP in the pod's own namespace
// has any, so that nobody else can change a pod's protocol.
func (p *Planner) declarationsOf(s *meshv1.Service) map[podKey][]declaration {
	if len(s.GetClusterIps()) == 0 {
		return nil
	}
	all := map[podKey][]declaration{}
	for _, port := range s.GetPorts() {
		if !port.GetOpaque() && (!port.GetHttp() || !p.carriage(s, port).IsHTTP()) {
			continue
		}
		for _, e := range port.GetEndpoints() {
			if pod := (podKey{e.GetPodNamespace(), e.GetPodName()}); e.GetNode() == p.config.Node && pod.namespace == s.GetNamespace() {
				all[pod] = append(all[pod], declaration{e.GetPort(), port.GetOpaque()})
			}
		}
	}
	return all
}

// IsObserved reports whether the pods of a namespace capture the Observed destinations as HTTP.
func (p *Planner) IsObserved(namespace string) bool { return p.observed[namespace] }
