//go:build cluster

package mesh_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/framework/sniff"
	"aether.io/aether/test/framework/traffic"
)

// strictMesh is a strict namespace with a server and two clients, and a client outside the mesh.
type strictMesh struct {
	rig
	outside rig
}

func TestPodsMeshTraffic(t *testing.T) {
	r := newRig(t, managed, strict)
	outside := r.sibling("outside")
	r.Apply("{apiVersion: v1, kind: Service, metadata: {name: headless}, spec: {clusterIP: None, selector: {app: server}}}")
	r.Apply(transparencyServices)
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: serverNode}) // it turns ready only if the kubelet's probes pass
	outside.Deploy(app{Name: "client", Node: clientNode}, app{Name: "server", Node: serverNode})
	r.Deploy(
		app{Name: "alice", Node: clientNode, FetchFirst: "http://server"},
		app{Name: "bob", Node: clientNode},
		app{Name: "opted-out", Node: clientNode, Labels: mesh.ManagedLabel + `: "false"`},
	)
	for name, check := range map[string]func(strictMesh){
		"HTTP versions and gRPC trailers are preserved": strictMesh.checkHTTP,
		"WebSocket":                                        strictMesh.checkWebSocket,
		"server-first TCP by Service and by pod":           strictMesh.checkTCP,
		"init containers are meshed":                       strictMesh.checkInitContainer,
		"cluster, headless and mesh names resolve":         strictMesh.checkNames,
		"pods on one node keep their own identities":       strictMesh.checkIdentities,
		"no plaintext crosses the network":                 strictMesh.checkEncryption,
		"plaintext clients are refused":                    strictMesh.checkPlaintextRefused,
		"a Gateway reaches a strict pod":                   strictMesh.checkGateway,
		"aetherctl lists identities, modes and exclusions": strictMesh.checkWorkloads,
		"aetherctl shows live traffic":                     strictMesh.checkTop,
		"the server sees the caller's IP":                  strictMesh.checkPeerAddress,
		"node ports and LoadBalancer addresses are meshed": strictMesh.checkExternalAddresses,
		"a Service without endpoints refuses connections":  strictMesh.checkNoEndpoints,
		"a Service switches to HTTP on demand and back":    strictMesh.checkOnDemand,
	} {
		t.Run(name, func(t *testing.T) { check(strictMesh{r.in(t), outside.in(t)}) })
	}
	// This check is last, because the others need the server's pod.
	t.Run("a connection to a pod IP closes with the pod", func(t *testing.T) { strictMesh{r.in(t), outside.in(t)}.checkPodDeletion() })
}

func (m strictMesh) checkHTTP() {
	q := request{dial: m.from("alice"), address: m.ServiceAddress("server", "80")}
	for protocol, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2.0": true} {
		q.http2, q.header = http2, http.Header{"X-Forwarded-Client-Cert": {"URI=spiffe://cluster.local/ns/other/sa/forged"}}
		seen, _, err := q.send(m.Context())
		if err != nil || seen.Protocol != protocol || caller(seen) != m.identity("alice") {
			m.Errorf("%s arrived as %q from %q: %v", protocol, seen.Protocol, caller(seen), err)
		}
	}
	q.http2, q.header = true, http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	if _, trailer, err := q.send(m.Context()); err != nil || trailer.Get("grpc-status") != "0" {
		m.Errorf("the gRPC call ended with trailers %v: %v", trailer, err)
	}
}

func (m strictMesh) checkWebSocket() {
	flow := traffic.StartFrom(m, m.from("alice"), m.ServiceAddress("server", "80"), "server", traffic.WebSocket, traffic.KeepAlive)
	m.progress(flow)
	flow.Stop(m)
}

func (m strictMesh) checkTCP() {
	for _, address := range []string{m.ServiceAddress("server", "90"), net.JoinHostPort(m.podIP("server"), "9090")} {
		s := m.open(m.from("alice"), address)
		if want := m.pod("server"); s.Server != want {
			m.Errorf("%s greeted as %q, want %q", address, s.Server, want)
		}
		s.check(m, "hello")
	}
}

func (m strictMesh) checkInitContainer() {
	if out := m.Kubectl("logs", m.pod("alice"), "--container=first"); !strings.Contains(out, "URI="+m.identity("alice")) {
		m.Errorf("the init container's request had no identity:\n%s", out)
	}
	if restarts := m.PodField("alice", ".status.initContainerStatuses[0].restartCount"); restarts != "0" {
		m.Errorf("the init container restarted %s times", restarts)
	}
}

func (m strictMesh) checkNames() {
	m.Aetherctl("mesh", "dns", "--apply")
	client, server := m.pod("alice"), m.pod("server")
	for _, url := range []string{"http://server", "http://headless:8080", "http://server." + m.Namespace + ".aether.internal"} {
		m.Eventually(func(ctx context.Context) string { // CoreDNS takes a while to reload
			out, err := m.Cluster.Kubectl(ctx, "", "exec", "--namespace="+m.Namespace, client, "--container=app", "--", "/usr/local/bin/probe", "get", url)
			if err != nil || !strings.Contains(out, server) {
				return fmt.Sprintf("%s returned %q: %v", url, out, err)
			}
			return ""
		})
	}
}

func (m strictMesh) checkIdentities() {
	address := m.ServiceAddress("server", "80")
	var clients sync.WaitGroup
	for _, name := range []string{"alice", "bob"} {
		dial := m.from(name)
		for _, http2 := range []bool{false, true} {
			clients.Go(func() {
				for range 100 {
					seen, _, err := request{dial: dial, address: address, http2: http2}.send(m.Context())
					if err != nil || caller(seen) != m.identity(name) {
						m.Errorf("a request from %s arrived from %q: %v", name, caller(seen), err)
						return
					}
				}
			})
		}
	}
	clients.Wait()
}

func (m strictMesh) checkEncryption() {
	const secret, control = "content-of-a-meshed-request", "content-of-a-plain-request"
	alice, web, greeting := m.from("alice"), m.ServiceAddress("server", "80"), m.ServiceAddress("server", "90")
	unmeshed := request{dial: m.outside.from("client"), address: m.outside.ServiceAddress("server", "80"), path: "/" + control}
	capture, err := sniff.Start(network.Bridge)
	if err != nil {
		m.Fatal(err)
	}
	for _, q := range []request{unmeshed, {dial: alice, address: web, path: "/" + secret}, {dial: alice, address: web, path: "/" + secret, http2: true}} {
		if _, _, err := q.send(m.Context()); err != nil {
			m.Error(err)
		}
	}
	m.open(alice, greeting).check(m, secret)
	m.open(alice, net.JoinHostPort(m.podIP("server"), "9090")).check(m, secret)
	packets, err := capture.Stop()
	if err != nil {
		m.Fatal(err)
	}
	if len(packets.Containing(control)) == 0 || len(packets.OnPort(mesh.InboundPort)) == 0 {
		m.Fatalf("the %d captured packets lack the unmeshed request or the meshed connections", len(packets))
	}
	if n := len(packets.Containing(secret)); n > 0 {
		m.Errorf("%d packets contain a meshed request in plaintext", n)
	}
}

func (m strictMesh) checkPlaintextRefused() {
	for name, dial := range map[string]traffic.Dial{"another namespace": m.outside.from("client"), "an opted-out pod": m.from("opted-out")} {
		for _, address := range []string{m.ServiceAddress("server", "80"), net.JoinHostPort(m.podIP("server"), "9090")} {
			conn, err := dial(m.Context(), "tcp", address)
			if err == nil {
				_ = conn.Close()
			}
			if !errors.Is(err, syscall.ECONNREFUSED) {
				m.Errorf("connecting from %s to %s: got %v, want a refusal", name, address, err)
			}
		}
	}
}

func (m strictMesh) checkGateway() {
	seen, _, err := request{address: m.Address("edge"), host: "shop.example.com"}.send(m.Context())
	if want := "spiffe://cluster.local/ns/aether-system/sa/coxswain-shared-proxy"; err != nil || caller(seen) != want {
		m.Errorf("the server saw caller %q, want %q: %v", caller(seen), want, err)
	}
}

func (m strictMesh) checkTop() {
	traffic.StartFrom(m, m.from("alice"), m.ServiceAddress("server", "80"), "server", traffic.KeepAlive)
	out := m.Aetherctl("top", "services", "--once", "--namespace="+m.Namespace)
	want := `(?m)^` + m.Namespace + `/alice +` + m.Namespace + `/server:80 +[0-9.]+ +100.00% +[0-9.]+m?s +[0-9.]+m?s +mTLS$`
	if !regexp.MustCompile(want).MatchString(out) || strings.Contains(out, "unreachable") {
		m.Errorf("want every pod to be reachable, and a row that matches %s:\n%s", want, out)
	}
	out = m.Aetherctl("tap", "service", "server", "--status=2xx", "--limit=1", "--namespace="+m.Namespace)
	if !regexp.MustCompile(`(?m)^[0-9:.]+ +200 .* mTLS +[A-Z]+ `).MatchString(out) {
		m.Errorf("want a request with mTLS:\n%s", out)
	}
}

func (m strictMesh) checkWorkloads() {
	type workload struct{ Name, Identity, MTLS, Reason string }
	var listed []workload
	if err := json.Unmarshal([]byte(m.Aetherctl("get", "workloads", "--all-namespaces", "--output=json")), &listed); err != nil {
		m.Fatal(err)
	}
	for _, want := range []workload{
		{Name: m.pod("alice"), Identity: m.identity("alice"), MTLS: "strict"},
		{Name: m.pod("opted-out"), MTLS: "none", Reason: string(mesh.OptedOut)},
		{Name: m.outside.pod("client"), MTLS: "none", Reason: string(mesh.NamespaceNotManaged)},
	} {
		if !slices.Contains(listed, want) {
			m.Errorf("%+v is missing from %+v", want, listed)
		}
	}
}
