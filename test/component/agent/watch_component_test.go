//go:build component

package agent_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/nftables"
	"golang.org/x/net/dns/dnsmessage"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

const streamPort, oldStreamPort = 9000, 9001

// newWatchRig returns a rig whose pods accept plaintext, and a host outside the cluster.
func newWatchRig(t *testing.T) (r *rig, outside *netns.Pod) {
	c := newCluster(t)
	r = &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.config.MetricsAddress = "127.0.0.1:7005"
	r.client, r.web, outside = r.newPod(), r.newPod(), r.newPodWith(netns.DualStack)
	for _, port := range []int{streamPort, oldStreamPort} {
		for _, pod := range []*netns.Pod{r.web, outside} {
			flood.Serve(t, pod.Listen(t, fmt.Sprint(":", port)), http.NotFoundHandler())
		}
	}
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	r.startPermissive(t, "client", r.client)
	r.startPermissive(t, "web", r.web)
	r.await(t, "a request in the mesh", r.meshed)
	return r, outside
}

func (r *rig) startPermissive(t *testing.T, name string, pod *netns.Pod) {
	r.cluster.schedule(name, func(w *meshv1.Workload) { w.Strict = false })
	must.NoError(t, r.add(t, name, pod, timeout))
	r.cluster.schedule(name, running(pod))
}

// exchange sends a request on a new connection, which stays open.
func exchange(t *testing.T, from *netns.Pod, to, method, path, headers string) net.Conn {
	t.Helper()
	conn := must.OrPanic(from.DialContext(t.Context(), "tcp", to))
	t.Cleanup(func() { _ = conn.Close() })
	fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: web\r\n%s\r\n", method, path, headers)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must.NoError(t, err)
	must.NoError(t, resp.Body.Close())
	return conn
}

// serveDNS answers every query with an alias that has the server's own address.
func serveDNS(t *testing.T, server *netns.Pod) {
	netns.ReplaceFile(t, "/etc/resolv.conf", "nameserver "+server.IP.String())
	var conn net.PacketConn
	must.NoError(t, server.Do(func() (err error) {
		conn, err = new(net.ListenConfig).ListenPacket(t.Context(), "udp", addressOf(server, 53))
		return err
	}))
	t.Cleanup(func() { _ = conn.Close() })
	go func() { // returns when conn is closed
		buffer, alias := make([]byte, 512), dnsmessage.MustNewName("edge.cdn.test.")
		for n, from, err := conn.ReadFrom(buffer); err == nil; n, from, err = conn.ReadFrom(buffer) {
			var m dnsmessage.Message
			if m.Unpack(buffer[:n]) != nil {
				continue
			}
			m.Response, m.Answers = true, []dnsmessage.Resource{
				{Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}, Body: &dnsmessage.CNAMEResource{CNAME: alias}},
				{Header: dnsmessage.ResourceHeader{Name: alias, Class: dnsmessage.ClassINET}, Body: &dnsmessage.AResource{A: server.IP.As4()}},
			}
			_, _ = conn.WriteTo(must.OrPanic(m.Pack()), from)
		}
	}()
}

func resolveIn(t *testing.T, pod, server *netns.Pod, name string) {
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return pod.DialContext(ctx, "udp", addressOf(server, 53))
	}}
	_, err := resolver.LookupNetIP(t.Context(), "ip4", name)
	must.NoError(t, err)
}

func tapsIn(pod *netns.Pod) (n int) {
	_ = pod.Do(func() error {
		for _, table := range must.OrPanic(new(nftables.Conn).ListTables()) {
			if strings.HasPrefix(table.Name, "aether_watch") {
				n++
			}
		}
		return nil
	})
	return n
}

func (r *rig) watch(stop bool) (lines []string) {
	var report observe.Report
	must.NoError(r.t, r.inspect.Get(r.t.Context(), observe.Query(namespace, "test", stop), &report))
	for _, p := range report.Pods {
		for _, c := range p.Calls {
			lines = append(lines, fmt.Sprint(p.Name, " from ", c.Identity[strings.LastIndex(c.Identity, "/")+1:], ": ", c.Port, " ", c.Kind, " ", c.Method, c.Paths))
		}
		for _, caller := range p.Plaintext {
			lines = append(lines, fmt.Sprint(p.Name, " plaintext ", caller))
		}
		for _, o := range p.Outside {
			lines = append(lines, fmt.Sprintf("%s outside {%s %s %t}", p.Name, o.Address, o.Names, o.Denied))
		}
	}
	return append(lines, report.Problems...)
}

func TestWatchRecordsTheTrafficOfANamespace(t *testing.T) {
	r, outside := newWatchRig(t)
	serveDNS(t, outside)
	admin := envoyadmin.New(r.config.AdminSocket)
	defer admin.Close()
	listenerChanges := func() map[string]uint64 {
		return must.OrPanic(admin.Counters(t.Context(), `^listener_manager\.listener_(added|modified|removed)$`))
	}
	exchange(t, r.client, serviceAddress(), "GET", "/before", "")
	exchange(t, r.client, addressOf(r.web, oldStreamPort), "GET", "/", "")
	exchange(t, r.client, addressOf(outside, oldStreamPort), "GET", "/", "")
	exchange(t, outside, addressOf(r.web, oldStreamPort), "GET", "/", "")

	before := listenerChanges()
	tapped := func() string { // a tap and a watch share the access log service
		var reading inspect.Requests
		must.NoError(t, r.inspect.Get(t.Context(), inspect.TapQuery{Name: "test", Filter: inspect.RequestFilter{Service: namespace + "/web"}}.Path(), &reading))
		return fmt.Sprint(reading)
	}
	tapped()
	r.await(t, "Envoy to stream calls", func() error {
		must.NoError(t, r.meshed())
		return expect(slices.Contains(r.watch(false), "web from client: 8080 http GET[/]"), true)
	})
	exchange(t, r.client, serviceAddress(), "GET", "/orders/17?token=secret", "")
	exchange(t, r.client, serviceAddress(), "GET", "/orders/18", "")
	exchange(t, r.client, serviceAddress(), "PURGE", "/a/../b", "")
	exchange(t, r.client, serviceAddress(), "POST", "/shop.Cart/Add", "Content-Type: application/grpc-web\r\nContent-Length: 0\r\n")
	exchange(t, r.client, serviceAddress(), "GET", "/exec", "Connection: upgrade\r\nUpgrade: SPDY/3.1\r\n")
	exchange(t, r.client, addressOf(r.web, appPort), "DELETE", "/relayed", "")
	ownTLS := tls.Client(must.OrPanic(r.client.DialContext(t.Context(), "tcp", addressOf(r.web, appPort))), &tls.Config{ServerName: "web"})
	if err := errors.Join(ownTLS.HandshakeContext(t.Context()), ownTLS.Close()); !errors.As(err, new(tls.RecordHeaderError)) {
		t.Fatalf("the handshake returned %v, want the application's HTTP response", err)
	}
	must.NoError(t, exchange(t, r.client, addressOf(r.web, streamPort), "GET", "/", "").Close())
	exchange(t, outside, addressOf(r.web, probePort), "GET", "/", "")
	exchange(t, r.web, addressOf(r.web, probePort), "GET", "/", "")
	must.NoError(t, plaintext(addressOf(r.client, probePort)))
	resolveIn(t, r.client, outside, "API.example.test.")
	exchange(t, r.client, addressOf(outside, streamPort), "GET", "/", "")
	if diff := cmp.Diff(before, listenerChanges()); diff != "" {
		t.Errorf("the watch has changed listeners:\n%s", diff)
	}

	// A pod that starts during the watch, and whose outside connections pass Envoy.
	job := r.newPodWith(netns.DualStack)
	r.cluster.schedule("job", mesh.Policies{Egress: &mesh.Egress{Allow: []mesh.Outside{{Host: outside.IP.String() + "/32", Port: appPort}}}}.Encode)
	r.startPermissive(t, "job", job)
	must.OrPanic(get(clientIn(job, false), addressOf(outside, appPort)))
	overIPv6 := netip.AddrPortFrom(outside.IPv6, appPort).String()
	if _, err := get(clientIn(job, false), overIPv6); err == nil {
		t.Error("the EgressPolicy has allowed", overIPv6)
	}
	r.cluster.schedule("web", func(w *meshv1.Workload) { w.Access = &meshv1.Access{} })
	r.await(t, "a denial", func() error { return forbidden(r.meshed()) })

	want := []string{
		"client outside {" + addressOf(outside, streamPort) + " [api.example.test] false}",
		"client outside {" + addressOf(outside, oldStreamPort) + " [api.example.test] false}",
		"job outside {" + addressOf(outside, appPort) + " [] false}", "job outside {" + overIPv6 + " [] true}",
		"web from client: 8080 denied []", "web from client: 8080 grpc POST[/shop.Cart/Add]",
		"web from client: 8080 http DELETE[/relayed]", "web from client: 8080 http GET[/ /orders/{id}]",
		"web from client: 8080 tcp []", "web from client: 8080 tunnel []", "web from client: 8080 unclear PURGE[]",
		"web from client: 9000 tcp []", "web from client: 9001 tcp []",
		fmt.Sprintf("web plaintext {%s %d}", outside.IP, probePort), fmt.Sprintf("web plaintext {%s %d}", outside.IP, oldStreamPort),
	}
	r.await(t, "the report", func() error { return expect(cmp.Diff(want, r.watch(false)), "") })
	wait.Contains(t, "GET web /orders/17 200", tapped)
	must.NoError(t, expect(tapsIn(r.client), 1))
	r.watch(true)
	must.NoError(t, expect(tapsIn(r.client)+tapsIn(r.web)+tapsIn(job), 0))
}

func TestAuditModeCountsPlaintextCallers(t *testing.T) {
	r, outside := newWatchRig(t)
	counted := func(want string) func() error {
		return func() error {
			page, err := get(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r.config.MetricsAddress+"/metrics")
			if err != nil {
				return err
			}
			_, rest, _ := strings.Cut(page, `aether_agent_plaintext_audited_total{destination_namespace="shop",destination_pod="web"} `)
			got, _, _ := strings.Cut(rest, "\n")
			return expect(got, want)
		}
	}
	exchange(t, outside, addressOf(r.web, appPort), "GET", "/", "")
	exchange(t, r.client, addressOf(r.web, streamPort), "GET", "/", "")
	r.cluster.schedule("web", func(w *meshv1.Workload) { mesh.Policies{Audit: &mesh.Rules{}}.Encode(w) })
	r.await(t, "the connection that was already open", counted("1"))
	must.NoError(t, expect(tapsIn(r.client), 0))

	// Strict mode would admit the first three.
	must.NoError(t, r.meshed())
	must.NoError(t, plaintext(addressOf(r.web, probePort)))
	exchange(t, r.web, addressOf(r.web, probePort), "GET", "/", "")
	must.NoError(t, plaintext(addressOf(r.web, appPort)))
	exchange(t, outside, addressOf(r.web, probePort), "GET", "/", "")
	r.await(t, "two more connections", counted("3"))

	r.stopAgent()
	must.NoError(t, expect(tapsIn(r.web), 0))
	r.startAgent()
	r.await(t, "the two open connections", counted("2"))
	r.cluster.schedule("web", func(w *meshv1.Workload) { mesh.Policies{Rules: &mesh.Rules{}}.Encode(w) })
	r.await(t, "the audit to end", counted(""))
	must.NoError(t, expect(tapsIn(r.web), 0))
}
