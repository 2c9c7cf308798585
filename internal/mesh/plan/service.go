package plan

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

func serviceName(s *meshv1.Service) string { return s.GetNamespace() + "/" + s.GetName() }

// decodedService is the Service record that was used last. A change to one Service reads its record several times.
type decodedService struct {
	record  *resource.Resource
	service *meshv1.Service
}

// services returns the encoded Service records by name.
func (p *Planner) services() map[string]*resource.Resource { return p.received[Registry][serviceType] }

// service returns a read-only Service record, or nil.
func (p *Planner) service(name string) *meshv1.Service {
	if r := p.services()[name]; r != p.decoded.record {
		p.decoded = decodedService{r, decodeValid[meshv1.Service](r)}
	}
	return p.decoded.service
}

func (p *Planner) setService(name string, s *meshv1.Service) error {
	old := p.service(name)
	if s != nil {
		if serviceName(s) != name {
			return fmt.Errorf("the record describes Service %s", serviceName(s))
		}
		if err := envoymesh.CheckService(s); err != nil {
			return err
		}
		if p.inSpace[s.GetNamespace()] == nil {
			p.inSpace[s.GetNamespace()] = map[string]bool{}
		}
		p.inSpace[s.GetNamespace()][name] = true
	} else if delete(p.inSpace[old.GetNamespace()], name); len(p.inSpace[old.GetNamespace()]) == 0 {
		delete(p.inSpace, old.GetNamespace())
	}
	p.indexEndpoints(name, s)
	p.countHeadless(s, 1)
	p.countHeadless(old, -1)
	p.touchService(name)
	return nil
}

func (p *Planner) setPortPolicy(name string, m *meshv1.PortPolicy) error {
	port, valid := clustername.Parse(name)
	if !valid {
		return errors.New("the name is not that of a Service port")
	}
	policy, err := envoymesh.ParsePortPolicy(m)
	if err != nil {
		return err
	}
	k := portKey{port.Namespace + "/" + port.Service, port.Port}
	p.policies[k] = policy
	if m == nil {
		delete(p.policies, k)
	}
	p.touchService(k.service)
	return nil
}

// touchService makes the next Flush recompute a Service.
func (p *Planner) touchService(name string) {
	p.dirty[unitOf(serviceUnit, name)], p.dirty[unitOf(externalUnit, name)] = true, true
}

// isCaptured reports whether pods capture all ports of a Service, and not only those with routes.
func (p *Planner) isCaptured(s *meshv1.Service) bool {
	return p.managed[s.GetNamespace()] && s.GetHasSelector() || slices.ContainsFunc(s.GetPorts(), func(port *meshv1.Port) bool {
		return len(port.GetRemoteEndpoints()) > 0 ||
			slices.ContainsFunc(port.GetEndpoints(), func(e *meshv1.Endpoint) bool { return e.GetIdentity() != "" })
	})
}

func (p *Planner) servicePort(s *meshv1.Service, port *meshv1.Port) envoymesh.ServicePort {
	return envoymesh.ServicePort{
		Service: s, Port: port, Node: p.config.Node, Zone: p.zone, NoIPv6: p.config.NoIPv6, Buffers: p.config.Buffers,
		Policy: p.policies[portKey{serviceName(s), port.GetPort()}],
	}
}

func (p *Planner) computeService(s *meshv1.Service) (output, error) {
	out := output{destinations: map[Destination][]resource.Name{}}
	p.addServiceAddresses(out, s)
	captured := p.isCaptured(s)
	for _, port := range s.GetPorts() {
		if err := p.addPort(&out, p.servicePort(s, port), captured); err != nil {
			return output{}, err
		}
	}
	return out, nil
}

// addPort adds a Service port at each of its cluster IPs. They share one HTTP cluster.
func (p *Planner) addPort(out *output, m envoymesh.ServicePort, captured bool) error {
	carriage, ips := p.carriage(m.Service, m.Port), m.ClusterIPs()
	routed := carriage == mesh.HTTPForRoute
	captured = len(ips) > 0 && (captured || routed)
	parsed := captured && (carriage.IsHTTP() || carriage == mesh.TCPOnDemand && len(p.observed) > 0) // for some callers
	var http []*resource.Resource
	key := portKey{serviceName(m.Service), m.Port.GetPort()}
	kept := p.backends[key] > 0 || p.hadHTTPCluster(m.Service, m.Port)
	preload := p.parents[key] > 0 || p.isPreloaded(unitOf(serviceUnit, key.service)) // routes do not request clusters
	scoped := parsed || kept || !preload && p.hadScope(m)
	if name := mesh.HTTPCluster(m.Service.GetNamespace(), m.Service.GetName(), m.Port.GetPort()); scoped && p.includes(name, preload || kept) {
		var err error
		if http, err = m.HTTPCluster(); err != nil {
			return err
		}
		out.resources = append(out.resources, http...)
	}
	for _, ip := range ips {
		address := netip.AddrPortFrom(ip, uint16(m.Port.GetPort()))
		if scoped {
			scope, err := m.DefaultScope(address, len(http) > 0) // Envoy gets a scope only after its cluster
			if err != nil {
				return err
			}
			kind := Observed
			if carriage.IsHTTP() {
				kind = HTTP
			}
			if out.resources = append(out.resources, scope); parsed {
				out.destinations[Destination{kind, address}] = resource.NamesOf(append(slices.Clip(http), scope)...)
			}
		}
		if !captured {
			continue
		}
		// An HTTP port needs this cluster only for TLS.
		tcp, err := p.tcpCluster(m, address, preload && !carriage.IsHTTP())
		if err != nil {
			return err
		}
		if out.resources = append(out.resources, tcp...); !carriage.IsHTTP() {
			out.destinations[Destination{TCP, address}] = resource.NamesOf(tcp...)
		}
		if !routed && !m.HasEndpoints(ip) {
			out.destinations[Destination{Refused, address}] = nil
		}
	}
	return nil
}

// hadHTTPCluster reports whether Envoy has the HTTP cluster of a port. Releasing a destination affects
// only new connections, so open ones would get errors if its cluster and scope were removed.
func (p *Planner) hadHTTPCluster(s *meshv1.Service, port *meshv1.Port) bool {
	name := resource.Name{TypeURL: envoy.ClusterType, Name: mesh.HTTPCluster(s.GetNamespace(), s.GetName(), port.GetPort())}
	return p.resources.current[name] != nil || p.inherited[name]
}
