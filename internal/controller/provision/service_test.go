package provision_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"

	"aether.io/aether/internal/controller/provision"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

const namespace = "aether-system"

func selector() map[string]string { return map[string]string{"app": "shared-proxy"} }

func gateway(ns, name string, ports ...uint32) infra.Spec {
	return infra.Spec{Gateway: key.Name{Namespace: ns, Name: name}, Class: "coxswain", Ports: ports, Type: corev1.ServiceTypeLoadBalancer}
}

// cluster is a fake API server that stores only Services.
type cluster struct {
	services map[key.Name]*corev1.Service
	ready    map[key.Name]bool // Services with a ready endpoint
	clock    int64             // source of creation timestamps
	now      time.Time
	last     uint32   // most recently allocated internal port
	host     key.Name // the Gateway with the host ports
}

const (
	overlap = 5 * time.Minute
	linger  = time.Minute
)

func newCluster() *cluster {
	return &cluster{services: map[key.Name]*corev1.Service{}, ready: map[key.Name]bool{}, now: time.Unix(1700000000, 0)}
}

func nameOf(s *corev1.Service) key.Name { return key.Name{Namespace: s.Namespace, Name: s.Name} }

// at returns the name of a Gateway's shared Service.
func at(gw infra.Spec) key.Name {
	return key.Name{Namespace: namespace, Name: infra.SharedName(gw.Gateway, gw.Class)}
}

// ownAt returns the name of a Gateway's dedicated Service.
func ownAt(gw infra.Spec) key.Name {
	return key.Name{Namespace: gw.Gateway.Namespace, Name: infra.DedicatedName(gw.Gateway, gw.Class)}
}

func (c *cluster) existing() []*corev1.Service {
	return slices.SortedFunc(maps.Values(c.services), func(a, b *corev1.Service) int { return nameOf(a).Compare(nameOf(b)) })
}

func (c *cluster) reconcile(wanted ...infra.Spec) provision.Plan {
	p := provision.Services(provision.Input{
		Namespace: namespace, Selector: selector(), Wanted: wanted, Existing: c.existing(), Ready: func(n key.Name) bool { return c.ready[n] },
		Now: c.now, Overlap: overlap, Linger: linger, Last: c.last, HostPortGateway: c.host,
	})
	c.last = p.Last
	for _, a := range p.Apply {
		c.apply(a)
	}
	for _, s := range p.Delete {
		delete(c.services, nameOf(s))
	}
	return p
}

func (c *cluster) apply(a *coreac.ServiceApplyConfiguration) {
	n := key.Name{Namespace: *a.Namespace, Name: *a.Name}
	s := c.services[n]
	if s == nil {
		c.clock++
		s = &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: *a.Name, Namespace: *a.Namespace, CreationTimestamp: metav1.Unix(c.clock, 0)}}
		c.services[n] = s
	}
	s.Labels, s.Annotations = a.Labels, a.Annotations
	s.Spec = corev1.ServiceSpec{}
	text, err := json.Marshal(a.Spec)
	if err := errors.Join(err, json.Unmarshal(text, &s.Spec)); err != nil {
		panic(err)
	}
}

func (c *cluster) ports(gw infra.Spec) map[uint32]uint32 {
	s := c.services[at(gw)]
	if s == nil {
		return nil
	}
	return infra.Ports(s)
}

func TestEqualGatewayPortsGetDistinctInternalPorts(t *testing.T) {
	c := newCluster()
	a, b := gateway("shop", "web", 80, 443), gateway("blog", "web", 80)
	c.reconcile(a, b)
	seen := map[uint32]bool{}
	for _, gw := range []infra.Spec{a, b} {
		for p, in := range c.ports(gw) {
			if seen[in] {
				t.Errorf("internal port %d of %s port %d is allocated twice", in, gw.Gateway, p)
			}
			seen[in] = true
		}
	}
	if len(seen) != 3 {
		t.Fatalf("%d internal ports, want 3", len(seen))
	}
}

// A node may briefly keep sending traffic to a freed port. If another Gateway had that port, the wrong
// listener would answer.
func TestFreedInternalPortIsNotReusedImmediately(t *testing.T) {
	c := newCluster()
	seen := map[uint32]string{}
	for i := range 50 {
		gw := gateway("shop", fmt.Sprint("g", i), 443)
		c.reconcile(gw)
		in := c.ports(gw)[443]
		if before := seen[in]; before != "" || in == 0 {
			t.Fatalf("Gateway g%d has internal port %d, which %s had", i, in, before)
		}
		seen[in] = fmt.Sprint("g", i)
	}
	c.last = 0 // simulate a restart
	stays, next := gateway("shop", "g49", 443), gateway("shop", "next", 443)
	c.reconcile(stays, next)
	if in := c.ports(next)[443]; seen[in] != "" {
		t.Errorf("after a restart %s's internal port %d is handed out", seen[in], in)
	}
	// Allocation wraps around at the end of the range.
	c.last = infra.LastPort
	more := gateway("shop", "more", 443)
	c.reconcile(stays, more)
	if in := c.ports(more)[443]; in != infra.FirstPort {
		t.Errorf("after the last port comes %d", in)
	}
}

func TestOnlyOutdatedServicesAreWritten(t *testing.T) {
	c := newCluster()
	gw := gateway("shop", "web", 80)
	gw.Address, gw.ExternalTrafficPolicy, gw.LoadBalancerClass = "192.0.2.1", corev1.ServiceExternalTrafficPolicyLocal, "example.com/lb"
	gw.Labels, gw.Annotations = map[string]string{"team": "a"}, map[string]string{"lb": "fast"}
	if p := c.reconcile(gw); len(p.Apply) != 1 {
		t.Fatalf("applied %d Services, want 1", len(p.Apply))
	}
	s := c.services[at(gw)]
	s.Labels["of-another"], s.Annotations["of-another"] = "x", "x"
	if p := c.reconcile(gw); len(p.Apply)+len(p.Delete) != 0 {
		t.Fatalf("plan %+v, want nothing", p)
	}
	s.Spec.Ports[0].TargetPort.IntVal++
	if p := c.reconcile(gw); len(p.Apply) != 0 {
		t.Error("the Service was rewritten although its new internal port is free")
	}
	for name, lose := range map[string]func(){
		"label":      func() { delete(s.Labels, infra.ManagedByLabel) },
		"annotation": func() { delete(s.Annotations, infra.GatewayAnnotation) },
	} {
		lose()
		p := c.reconcile(gw)
		if len(p.Apply) != 1 || len(p.Delete)+len(p.Problems) != 0 {
			t.Errorf("a Service that lost its %s: plan %+v, want it restored", name, p)
		}
	}
	s.Spec.Selector = map[string]string{"app": "evil"}
	if p := c.reconcile(gw); len(p.Apply) != 1 {
		t.Error("a modified selector was not restored")
	}
}

func TestUnmanagedServiceIsLeftAlone(t *testing.T) {
	c := newCluster()
	gw := gateway("shop", "web", 80)
	name := at(gw)
	c.services[name] = &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: name.Namespace, Name: name.Name}}
	p := c.reconcile(gw)
	if len(p.Apply)+len(p.Delete) != 0 || !strings.Contains(p.Problems[gw.Gateway].Message, name.String()) {
		t.Fatalf("plan %+v, want only a problem that names %s", p, name)
	}
	if p := c.reconcile(); len(p.Delete) != 0 {
		t.Fatalf("deletes %v", p.Delete)
	}
}

// Two Gateways should never want the same Service name, but the planner must be safe if they do.
func TestContestedServiceStaysWithItsOwner(t *testing.T) {
	for name, has := range map[string]int{"the dedicated one": 0, "the shared one": 1} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			both := []infra.Spec{gateway(namespace, "shop-web", 80), gateway("shop", "web", 80)}
			both[0].Dedicated = true
			if ownAt(both[0]) != at(both[1]) {
				t.Fatalf("%s and %s: want one name", ownAt(both[0]), at(both[1]))
			}
			c.reconcile(both[has])
			p := c.reconcile(both...)
			for _, a := range p.Apply {
				if got := a.Annotations[infra.GatewayAnnotation]; got != both[has].Gateway.String() {
					t.Errorf("the Service was reassigned to %s", got)
				}
			}
			if len(p.Delete) != 0 || p.Problems[both[1-has].Gateway].Message == "" || p.Problems[both[has].Gateway].Message != "" {
				t.Errorf("plan %+v, want only a problem for the other Gateway", p)
			}
		})
	}
}

func TestServiceNamesAreValidAndDistinct(t *testing.T) {
	long := strings.Repeat("x", 60)
	seen := map[string]string{}
	for _, gw := range []key.Name{{Namespace: "a", Name: "b"}, {Namespace: long, Name: "b"}, {Namespace: long, Name: "c"}, {Namespace: "a", Name: "b.c"}, {Namespace: "a", Name: "b-c"}, {Namespace: "1a", Name: "b"}} {
		name := infra.SharedName(gw, "coxswain")
		if problems := validation.IsDNS1035Label(name); len(problems) > 0 {
			t.Errorf("%s: %q: %v", gw, name, problems)
		}
		if other, twice := seen[name]; twice {
			t.Errorf("%s and %s are both %q", gw, other, name)
		}
		seen[name] = gw.String()
	}
}

// While Gateways and ports come and go, an internal port in use never changes and is never shared.
func TestAllocationsAreKeptThroughRandomChanges(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 1))
		c := newCluster()
		wanted := map[string]infra.Spec{}
		for step := range 50 {
			before := map[string]map[uint32]uint32{}
			for id, gw := range wanted {
				before[id] = c.ports(gw)
			}
			id := fmt.Sprint(random.IntN(8))
			if random.IntN(3) == 0 {
				delete(wanted, id)
			} else {
				gw := gateway("ns", "g"+id)
				for range random.IntN(5) {
					gw.Ports = append(gw.Ports, uint32(80+random.IntN(4)))
				}
				wanted[id] = gw
			}
			if p := c.reconcile(slices.Collect(maps.Values(wanted))...); len(p.Problems) > 0 {
				t.Fatalf("seed %d step %d: %v", seed, step, p.Problems)
			}
			taken := map[uint32]string{}
			for id, gw := range wanted {
				now := c.ports(gw)
				for _, port := range gw.Ports {
					in, has := now[port]
					if !has {
						t.Fatalf("seed %d step %d: port %d of %s has no internal port", seed, step, port, id)
					}
					if old, had := before[id][port]; had && old != in {
						t.Fatalf("seed %d step %d: port %d of %s moved from %d to %d", seed, step, port, id, old, in)
					}
					if other, twice := taken[in]; twice && other != fmt.Sprint(id, port) {
						t.Fatalf("seed %d step %d: internal port %d is %s and %s", seed, step, in, other, fmt.Sprint(id, port))
					}
					taken[in] = fmt.Sprint(id, port)
				}
			}
		}
		if c.reconcile(); len(c.services) != 0 {
			t.Fatalf("seed %d: %d Services are left without a Gateway", seed, len(c.services))
		}
	}
}

func TestOlderServiceKeepsContestedInternalPort(t *testing.T) {
	c := newCluster()
	a, b := gateway("z", "old", 80), gateway("a", "new", 80)
	c.reconcile(a)
	c.clock += int64(time.Minute / time.Second)
	c.reconcile(a, b)
	want := c.ports(a)[80]
	c.services[at(b)].Spec.Ports[0].TargetPort.IntVal = int32(want)
	c.reconcile(a, b)
	if got := c.ports(a)[80]; got != want {
		t.Errorf("the older has %d, want %d", got, want)
	}
	if got := c.ports(b)[80]; got == want {
		t.Errorf("both have %d", got)
	}
}

func TestTCPAndUDPPortsWithOneNumberShareAnInternalPort(t *testing.T) {
	c, gw := newCluster(), gateway("shop", "dns", 53)
	c.reconcile(gw)
	gw.UDPPorts, gw.NodePorts = []uint32{53, 123}, map[uint32]int32{53: 30053}
	c.reconcile(gw)
	var got []string
	for _, p := range c.services[at(gw)].Spec.Ports {
		got = append(got, fmt.Sprintf("%s %d/%s to %d, node port %d", p.Name, p.Port, p.Protocol, p.TargetPort.IntVal, p.NodePort))
	}
	want := []string{"p53 53/TCP to 10000, node port 30053", "p53-udp 53/UDP to 10000, node port 30053", "p123-udp 123/UDP to 10001, node port 0"}
	if !slices.Equal(got, want) {
		t.Errorf("the Service has the ports %q, want %q", got, want)
	}
	if p := c.reconcile(gw); len(p.Apply) > 0 {
		t.Error("an up-to-date Service was applied again")
	}
}

func TestOnlyOneGatewayGetsTheHostPorts(t *testing.T) {
	c, a, b := newCluster(), gateway("shop", "a", 80, 443, 9080), gateway("shop", "b", 80, 443)
	for _, host := range []key.Name{{}, a.Gateway, a.Gateway, b.Gateway, {}} {
		c.host = host
		c.reconcile(a, b)
		for _, gw := range []infra.Spec{a, b} {
			got := infra.Ports(c.services[at(gw)])
			for _, port := range gw.Ports {
				fixed := gw.Gateway == host && port != 9080
				if fixed && got[port] != infra.HostPortTarget(port) || !fixed && got[port] < infra.FirstPort {
					t.Errorf("with host ports for %s, %s has the ports %v", host, gw.Gateway, got)
				}
			}
		}
	}
}
