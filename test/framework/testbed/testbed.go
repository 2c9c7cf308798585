// Package testbed runs Aether's programs and Envoy between a test's clients and servers, with the chart's settings.
// The test lists routes and supplies the servers. For each route, it gets a target through Aether and a direct one
// over equal links. It must run inside [netns.Main]. Several beds can run at once.
//
// Gateways run in standalone mode. The mesh has two nodes, whose control plane runs in the test's process. That
// process also compiles the routes of [GatewayToMesh], so they are those of this tree even with other programs.
package testbed

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"

	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
)

const (
	namespace = "shop"
	domain    = ".bed.test" // the suffix of all hosts

	chartMemoryLimit = 1 << 30
)

// Config configures a Bed. Routes and Serve are required.
type Config struct {
	Programs string        // directory of the commands; defaults to programs.Dir
	Routes   []Route       // elements of Routes, with any links; only the programs that they need run
	Serve    func(Backend) // starts a server, and must not block

	MemoryLimit     int // bytes for each Envoy; defaults to the chart's; no cgroup enforces it
	StreamWindowKiB int // the HTTP/2 window toward backends and in the mesh; 0 keeps the defaults
}

// Bed is a set of running routes. Trigger and Restore belong to the test's goroutine. Any goroutine may call the
// other methods.
type Bed struct {
	t           testing.TB
	c           Config
	dir         string
	ca, keyPair *keypair.Pair

	// Only Start writes these.
	pods            map[podKey]*netns.Pod
	backends        map[backendKey]netip.AddrPort
	through, direct map[Route]Target
	planes          []dataPlane

	revision revision
	draining bool
}

// dataPlane is a Gateway's proxy, or the nodes of the mesh.
type dataPlane interface {
	start()
	// configure returns when Envoy runs the Bed's revision.
	configure()
	// drain returns when Envoy has begun to drain. With exit, the programs stop as soon as they consider it complete.
	drain(exit bool)
	// restore replaces the programs that drain.
	restore()
}

// Start returns when all routes are configured. The programs run until the test ends.
func Start(t testing.TB, c Config) *Bed {
	t.Helper()
	if c.Programs == "" {
		c.Programs = programs.Dir(t)
	}
	c.MemoryLimit = cmp.Or(c.MemoryLimit, chartMemoryLimit)
	b := &Bed{
		t: t, c: c, ca: keypair.Authority(t, "testbed", nil),
		pods: map[podKey]*netns.Pod{}, backends: map[backendKey]netip.AddrPort{}, through: map[Route]Target{}, direct: map[Route]Target{},
	}
	b.keyPair = keypair.New(t, &x509.Certificate{DNSNames: []string{"*" + domain}}, b.ca)
	b.dir = must.Get(os.MkdirTemp("", "ae"))(t) //nolint:usetesting // Unix socket paths are limited to 107 bytes
	t.Cleanup(func() { _ = os.RemoveAll(b.dir) })
	b.addRoutes()
	b.eachPlane(dataPlane.start)
	return b
}

func (b *Bed) addRoutes() {
	gateway := onDemand(b, func() *standalone { return &standalone{gateway: b.newGateway("gateway")} })
	nodes := onDemand(b, b.newCluster)
	meshed := onDemand(b, func() *meshGateway { return &meshGateway{gateway: b.newGateway("mesh-gateway"), cluster: nodes()} })
	supported := Routes()
	for _, r := range b.c.Routes {
		_, added := b.through[r]
		switch {
		case added:
			continue
		case !slices.Contains(supported, Route{Path: r.Path, Backend: r.Backend, Transport: r.Transport, Policy: r.Policy}):
			b.t.Fatalf("route %s is not among testbed.Routes", r)
		case r.Path == GatewayToMesh:
			b.through[r] = meshed().add(r, nodes().addBackend(r))
		case r.Path.HasGateway():
			b.through[r] = gateway().add(r, b.backend(b.pod("backend", r.BackendLink), r))
		case r.Path.isEgress():
			b.through[r] = nodes().addEgress(r)
		default:
			b.through[r] = nodes().addHop(r)
		}
		b.direct[r] = Target{Client: b.pod("direct-client", r.ClientLink), Address: b.directBackend(r).String(), Host: b.through[r].Host}
	}
}

// Through returns the target that takes a route. It panics unless the route is in the Config.
func (b *Bed) Through(r Route) Target { return b.target(b.through, r) }

// Direct is like Through for a connection without Aether.
func (b *Bed) Direct(r Route) Target { return b.target(b.direct, r) }

func (b *Bed) target(targets map[Route]Target, r Route) Target {
	target, ok := targets[r]
	if !ok {
		panic(fmt.Sprintf("route %s is not in the bed's Config", r))
	}
	if r.Transport != Plaintext {
		target.TLS = &tls.Config{RootCAs: b.ca.Pool(), ServerName: target.Host}
	}
	return target
}

// onDemand returns a function whose first call adds a data plane to the Bed.
func onDemand[P dataPlane](b *Bed, create func() P) func() P {
	return sync.OnceValue(func() P {
		p := create()
		b.planes = append(b.planes, p)
		return p
	})
}
