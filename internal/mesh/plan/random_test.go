package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
)

// inputs holds the current inputs of a Planner. Values come from small ranges, so that they collide.
type inputs struct {
	*rand.Rand
	records [2]map[resource.Name]*resource.Resource
	pods    map[string]plan.Pod
}

func (in inputs) pick(values ...string) string { return values[in.IntN(len(values))] }
func (in inputs) flip() bool                   { return in.IntN(2) == 0 }
func (in inputs) namespace() string            { return in.pick("shop", "web") }
func (in inputs) name() string                 { return in.pick("a", "b") }
func (in inputs) podIP() string                { return in.pick("10.0.0.1", "10.0.0.2") }
func (in inputs) clusterIP() string            { return in.pick("10.96.0.1", "10.96.0.2", "10.96.0.3") }
func (in inputs) port() uint32                 { return 80 + in.Uint32N(2) }

func (in inputs) portRef() *meshv1.PortRef {
	return &meshv1.PortRef{Namespace: in.namespace(), Name: in.name(), Port: in.port()}
}

func (in inputs) service() *meshv1.Service {
	s := &meshv1.Service{Namespace: in.namespace(), Name: in.name(), HasSelector: in.flip(), NodeLocal: in.flip()}
	if in.IntN(4) > 0 {
		s.ClusterIps = []string{in.clusterIP()}
	}
	if in.IntN(3) == 0 {
		s.HttpOnDemand, s.LoadBalancerIps = new(in.flip()), []string{in.clusterIP()}
	}
	for number := range in.Uint32N(3) {
		port := &meshv1.Port{Port: 80 + number, Http: in.flip(), Opaque: in.IntN(4) == 0, NodePort: 30080 * in.Uint32N(2)}
		for range in.IntN(3) {
			port.Endpoints = append(port.Endpoints, &meshv1.Endpoint{
				Ip: in.podIP(), Port: in.port(), PodNamespace: in.namespace(), PodName: in.name(),
				Identity: in.pick("", identity), Ready: in.flip(), Node: in.pick("here", "there"),
			})
		}
		s.Ports = append(s.Ports, port)
	}
	return s
}

func (in inputs) record() (plan.Source, string, proto.Message) {
	switch in.IntN(9) {
	case 0:
		return plan.Mesh, "mesh", &meshv1.Settings{ManagedNamespaces: []string{in.namespace()}, OnDemandNamespaces: []string{in.namespace()}}
	case 1:
		return plan.Mesh, in.namespace(), &meshv1.Telemetry{EmitStatsPod: in.flip()}
	case 2:
		return plan.Mesh, in.name(), &meshv1.RoutedPort{Port: in.portRef(), Backends: []*meshv1.PortRef{in.portRef(), in.portRef()}}
	case 3:
		ip := in.podIP()
		return plan.Registry, ip, &meshv1.Peer{Ip: ip, Identity: identity + in.name()}
	case 4:
		name := fmt.Sprintf("mesh/%s:%d", in.clusterIP(), in.port())
		return plan.Mesh, name, &routev3.ScopedRouteConfiguration{Name: name, OnDemand: in.flip()}
	case 5:
		return plan.Registry, in.pick("here", "there"), &meshv1.Topology{Zone: in.name(), Ips: []string{in.podIP()}}
	}
	s := in.service()
	return plan.Registry, s.GetNamespace() + "/" + s.GetName(), s
}

// mutate changes one input, here and in p.
func (in inputs) mutate(t *testing.T, p *plan.Planner) {
	t.Helper()
	remove := in.IntN(4) == 0
	if in.IntN(10) == 0 {
		pod := plan.Pod{
			Sandbox: in.name(), Netns: "/run/netns/a", Namespace: in.namespace(), Name: in.name(),
			Identity: identity, IP: netip.MustParseAddr(in.podIP()), Leaving: in.flip(),
		}
		if in.pods[pod.Sandbox] = pod; remove {
			delete(in.pods, pod.Sandbox)
			p.RemovePod(pod.Sandbox)
		} else if err := p.SetPod(pod); err != nil {
			t.Fatal(err)
		}
		return
	}
	from, name, m := in.record()
	r := record(t, name, m)
	u := resource.Update{Changed: []*resource.Resource{r}}
	if in.records[from][r.Name] = r; remove {
		delete(in.records[from], r.Name)
		u = resource.Update{Removed: []resource.Name{r.Name}}
	}
	if in.IntN(10) == 0 {
		u = resource.Update{Full: true, Changed: slices.Collect(maps.Values(in.records[from]))}
	}
	if invalid := p.Update(from, u); len(invalid) > 0 {
		t.Fatal(invalid)
	}
}

func (in inputs) rebuild(t *testing.T, c plan.Config, held []*resource.Resource) (*plan.Planner, string) {
	t.Helper()
	p := plan.New(c)
	p.Retain(held)
	for from, records := range in.records {
		update(t, p, plan.Source(from), slices.Collect(maps.Values(records))...)
	}
	for _, pod := range in.pods {
		if err := p.SetPod(pod); err != nil {
			t.Fatal(err)
		}
	}
	return p, flush(t, p).Version
}

func TestIncrementalEqualsRebuild(t *testing.T) {
	config := plan.Config{Node: "here", Collector: true}
	for seed := range uint64(8) {
		in := inputs{Rand: rand.New(rand.NewPCG(seed, 0)), records: [2]map[resource.Name]*resource.Resource{{}, {}}, pods: map[string]plan.Pod{}}
		p := plan.New(config)
		resources, destinations := map[resource.Name]*resource.Resource{}, map[plan.Destination]bool{}
		for step := range 60 {
			for range 1 + in.IntN(4) {
				in.mutate(t, p)
			}
			rebuilt, version := in.rebuild(t, config, p.Resources())
			c := flush(t, p)
			for _, r := range c.Resources.Changed {
				resources[r.Name] = r
			}
			for _, name := range c.Resources.Removed {
				delete(resources, name)
			}
			for _, d := range c.Captured {
				destinations[d] = true
			}
			for _, d := range c.Released {
				delete(destinations, d)
			}
			var applied resource.Set
			for name, r := range resources {
				applied.Add(name, r.Hash)
			}
			if c.Version != version || applied.Version() != version {
				t.Fatalf("seed %d, step %d: the versions differ; resources %v, want %v",
					seed, step, resource.NamesOf(p.Resources()...), resource.NamesOf(rebuilt.Resources()...))
			}
			if got := slices.SortedFunc(maps.Keys(destinations), plan.Destination.Compare); !slices.Equal(got, rebuilt.Destinations()) {
				t.Fatalf("seed %d, step %d: destinations %v, want %v", seed, step, got, rebuilt.Destinations())
			}
			for d := range destinations {
				if len(p.Needs(d)) > 0 && !p.Accepted(p.Needs(d), resource.Outcome{}) || !slices.Equal(p.Needs(d), rebuilt.Needs(d)) {
					t.Fatalf("seed %d, step %d: %v needs %v, want %v", seed, step, d, p.Needs(d), rebuilt.Needs(d))
				}
			}
		}
	}
}
