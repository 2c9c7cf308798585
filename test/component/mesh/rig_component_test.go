//go:build component && linux

// Package mesh_test runs the mesh's data path: a real Envoy, the local xDS server, the planner and the
// capture rules, with network namespaces as pods. One Envoy serves both ends of each connection.
//
// Tests run in parallel, unless they replace the resolver, measure Envoy or keep a core busy.
package mesh_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	netns.Main()
	m.Run()
}

const (
	node     = "node-1"
	echoPort = 8080
	deadline = 30 * time.Second
)

// rig is one node. Its methods change the planner's inputs, and sync applies them.
type rig struct {
	t        testing.TB
	dir      string
	plane    *dataplane.Plane
	planner  *plan.Planner
	ca       *keypair.Pair
	enrolled []*pod
	services int
	slot     mesh.Slot

	permissive bool // pods accept plaintext
}

func newRig(t testing.TB, c plan.Config) *rig {
	t.Helper()
	program := programs.Envoy(t)
	c.Node = node
	r := &rig{t: t, dir: t.TempDir(), planner: plan.New(c), slot: c.Slot, ca: keypair.Authority(t, "mesh", nil)}
	log, err := os.Create(filepath.Join(t.TempDir(), "envoy.log"))
	must.NoError(r.t, err)
	r.plane, err = dataplane.Start(t.Context(), dataplane.Config{
		Envoy: program, Log: log, Mesh: true, Args: []string{"--drain-strategy", "immediate", "--file-flush-interval-msec", "20"},
	})
	must.NoError(r.t, err)
	t.Cleanup(func() {
		if t.Failed() {
			page, err := r.plane.Admin(context.Background(), "/stats?usedonly&filter=timeout|fail|overflow|error")
			t.Logf("Envoy's failure counters (%v):\n%s", err, page)
		}
		must.NoError(r.t, r.plane.Close())
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("Envoy's log:\n%s", text)
		}
		_ = log.Close()
	})
	must.NoError(r.t, r.planner.SetRoots(r.ca.CertPEM()))
	r.put(plan.Mesh, "mesh", &meshv1.Settings{ManagedNamespaces: []string{"shop", "web"}})
	return r
}

func (r *rig) put(source plan.Source, name string, record proto.Message) {
	r.t.Helper()
	encoded, err := resource.New(name, record)
	must.NoError(r.t, err)
	r.putResource(source, encoded)
}

func (r *rig) putResource(source plan.Source, encoded *resource.Resource) {
	r.t.Helper()
	if invalid := r.planner.Update(source, resource.Update{Changed: []*resource.Resource{encoded}}); len(invalid) > 0 {
		r.t.Fatal(invalid[0].Detail)
	}
}

// apply sends a change to Envoy, and waits until all resources are accepted.
func (r *rig) apply(change resource.Delta) resource.Outcome {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), deadline)
	defer cancel()
	outcome, err := r.plane.Apply(ctx, change)
	must.NoError(r.t, err)
	wait.For(r.t, "Envoy applies the configuration", func() error {
		if len(outcome.Refused) > 0 {
			r.t.Fatalf("Envoy rejected %s: %s", outcome.Refused[0].Name, outcome.Refused[0].Detail)
		}
		if pending := outcome.Pending; len(pending) > 0 {
			outcome = r.plane.Observed().Outcome
			return fmt.Errorf("pending: %v", pending)
		}
		return nil
	})
	return outcome
}

// sync applies the plan, and updates the capture rules.
func (r *rig) sync() {
	r.t.Helper()
	change, err := r.planner.Flush()
	must.NoError(r.t, err)
	outcome := r.apply(change.Resources)
	rules := capture.Rules{Destinations: capture.NewDestinations(plan.SetsOf(r.planner.Destinations())), Strict: !r.permissive, Slot: r.slot}
	for _, p := range r.enrolled {
		if !r.planner.Accepted(r.planner.PodNeeds(p.plan.Sandbox), outcome) {
			r.t.Fatalf("pod %s lacks one of %v", p.name, r.planner.PodNeeds(p.plan.Sandbox))
		}
		wait.For(r.t, "the pod has its listeners", func() error {
			return p.CheckListeners(r.slot.Port(mesh.TCPPort), r.slot.Port(mesh.PodPort), r.slot.Port(mesh.InboundPort))
		})
		if rules.Egress = capture.EgressOpen; p.plan.Egress.IsEnforced() {
			wait.For(r.t, "the pod has its egress listeners", func() error { return p.CheckListeners(r.slot.EgressPorts()...) })
			rules.Egress = capture.EgressCaptured
		}
		rules.Observed = r.planner.IsObserved(p.namespace)
		if rules.IPv6 = p.IPv6.IsValid(); p.plan.Leaving {
			must.NoError(r.t, p.table.Apply(capture.Rules{}))
		} else {
			must.NoError(r.t, p.table.Apply(rules))
		}
	}
}

// stat returns one of Envoy's counters or gauges, or 0 if it does not exist.
func (r *rig) stat(name string) int {
	r.t.Helper()
	page, err := r.plane.Admin(r.t.Context(), "/stats?filter=^"+url.QueryEscape(name)+"$")
	must.NoError(r.t, err)
	n, _ := strconv.Atoi(strings.TrimSpace(strings.TrimPrefix(page, name+":")))
	return n
}

// pod is a network namespace. Its identity is empty unless it is enrolled.
type pod struct {
	*netns.Pod
	namespace, name, identity string

	plan  plan.Pod
	table *capture.Table
}

func identity(namespace, account string) string {
	return "spiffe://example.org/ns/" + namespace + "/sa/" + account
}

func (r *rig) plainPod(namespace, name string) *pod {
	return &pod{Pod: netns.New(r.t, r.dir), namespace: namespace, name: name}
}

// pod returns an enrolled pod whose ServiceAccount has the pod's name.
func (r *rig) pod(namespace, name string) *pod {
	r.t.Helper()
	p := r.plainPod(namespace, name)
	r.enroll(p, identity(namespace, name))
	return p
}

func (r *rig) enroll(p *pod, id string) {
	r.t.Helper()
	p.identity, p.table = id, capture.New(p.Namespace)
	r.t.Cleanup(func() { _ = p.table.Close() })
	p.plan = plan.Pod{Sandbox: filepath.Base(p.Path), Netns: p.Path, Namespace: p.namespace, Name: p.name, Identity: id, IP: p.IP, Strict: !r.permissive}
	if p.IP.Is4() && p.IPv6.IsValid() {
		p.plan.SecondIP = p.IPv6
		r.put(plan.Registry, p.IPv6.String(), &meshv1.Peer{Ip: p.IPv6.String(), Namespace: p.namespace, Name: p.name, Identity: id, Node: node})
	}
	r.setSVID(id, r.issue(r.ca, id))
	must.NoError(r.t, r.planner.SetPod(p.plan))
	r.put(plan.Registry, p.IP.String(), &meshv1.Peer{Ip: p.IP.String(), Namespace: p.namespace, Name: p.name, Identity: id, Node: node})
	r.enrolled = append(r.enrolled, p)
}

// remove removes a pod and its SVID from Envoy.
func (r *rig) remove(p *pod) {
	r.t.Helper()
	r.planner.RemovePod(p.plan.Sandbox)
	r.planner.RemoveSVID(p.identity)
	r.enrolled = slices.DeleteFunc(r.enrolled, func(o *pod) bool { return o == p })
	r.sync()
}

func (r *rig) issue(ca *keypair.Pair, id string) *keypair.Pair {
	r.t.Helper()
	uri, err := url.Parse(id)
	must.NoError(r.t, err)
	return keypair.New(r.t, &x509.Certificate{
		URIs: []*url.URL{uri}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, ca)
}

func (r *rig) setSVID(id string, svid *keypair.Pair) {
	r.t.Helper()
	must.NoError(r.t, r.planner.SetSVID(id, svid.CertPEM(), svid.KeyPEM(r.t)))
}

// serve starts an echo server in the pod. It names itself after the pod.
func (p *pod) serve(t testing.TB, port int) (server *echo.Server) {
	t.Helper()
	err := p.Do(func() (err error) {
		server, err = echo.Start(t.Context(), echo.Config{Name: p.name, Address: "0.0.0.0", Port: port})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

func (p *pod) address(port uint16) string { return netip.AddrPortFrom(p.IP, port).String() }

func (p *pod) endpoint(port uint32) *meshv1.Endpoint {
	return &meshv1.Endpoint{
		Ip: p.IP.String(), Port: port, PodNamespace: p.namespace, PodName: p.name, Identity: p.identity,
		Ready: true, Serving: true, Node: node,
	}
}

// service is a Service in the namespace shop with the one port 80.
type service struct {
	*meshv1.Service
	address string
}

const (
	isHTTP = true
	isTCP  = false
)

func (r *rig) service(name string, http bool, endpoints ...*meshv1.Endpoint) service {
	r.t.Helper()
	r.services++
	ip := fmt.Sprintf("198.19.%d.%d", r.services>>8, r.services&255)
	s := service{address: ip + ":80", Service: &meshv1.Service{
		Namespace: "shop", Name: name, Hostname: name + ".shop.aether.internal", ClusterIps: []string{ip}, HasSelector: true,
		Ports: []*meshv1.Port{{Port: 80, Http: http}},
	}}
	r.setEndpoints(s, endpoints...)
	return s
}

func (r *rig) setEndpoints(s service, endpoints ...*meshv1.Endpoint) {
	r.t.Helper()
	s.Ports[0].Endpoints = endpoints
	r.put(plan.Registry, "shop/"+s.GetName(), s.Service)
}

// bothModes runs a test with and without a collector, because tracing changes how requests are routed.
func bothModes(t *testing.T, test func(*testing.T, *rig)) {
	for name, collector := range map[string]bool{"without a collector": false, "with a collector": true} {
		t.Run(name, func(t *testing.T) { test(t, newRig(t, plan.Config{Collector: collector})) })
	}
}
