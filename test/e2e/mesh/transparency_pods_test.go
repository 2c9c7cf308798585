//go:build cluster

package mesh_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

// These Services are created before the pods, so that the agents know them when the checks start.
const transparencyServices = `
apiVersion: v1
kind: Service
metadata: {name: peer}
spec: {selector: {app: server}, ports: [{name: http, port: 8081}, {name: tcp, port: 8082}]}
---
apiVersion: v1
kind: Service
metadata: {name: exposed}
spec: {type: LoadBalancer, selector: {app: server}, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: empty}
spec: {selector: {app: absent}, ports: [{name: http, port: 80}, {name: tcp, port: 90}]}
`

// reportPeer responds like the echo server, with the peer's IP in place of the request's body.
func reportPeer(w http.ResponseWriter, r *http.Request) {
	ip, _, _ := net.SplitHostPort(r.RemoteAddr) // the test reports an empty IP
	seen := echo.Seen{Body: ip, Headers: map[string][]string{"x-forwarded-client-cert": r.Header.Values("x-forwarded-client-cert")}}
	_ = json.NewEncoder(w).Encode(seen) // the client reports a truncated response
}

func (m strictMesh) checkPeerAddress() {
	server := &http.Server{Handler: http.HandlerFunc(reportPeer)}
	defer server.Close()
	pod, podIP, serviceIP := m.pod("server"), m.podIP("server"), m.Kubectl("get", "service", "peer", "--output=jsonpath={.spec.clusterIP}")
	for _, port := range []string{"8081", "8082"} {
		go server.Serve(m.ListenIn(pod, ":"+port)) // until Close
	}
	for _, name := range []string{"alice", "bob"} {
		dial, want := m.from(name), m.podIP(name)
		for port, identity := range map[string]string{"8081": m.identity(name), "8082": ""} { // only HTTP carries the identity
			for _, address := range []string{net.JoinHostPort(serviceIP, port), net.JoinHostPort(podIP, port)} {
				m.awaitCaller(dial, address, identity)
				if seen, _, err := (request{dial: dial, address: address}).send(m.Context()); err != nil || seen.Body != want {
					m.Errorf("%s saw %s at %q, want %s (error: %v)", address, name, seen.Body, want, err)
				}
			}
		}
	}
}

func (m strictMesh) checkExternalAddresses() {
	var balancer, nodePort string
	m.Eventually(func(context.Context) string {
		out := m.Kubectl("get", "service", "exposed", "--output=jsonpath={.spec.ports[0].nodePort} {.status.loadBalancer.ingress[*].ip}")
		if nodePort, balancer, _ = strings.Cut(out, " "); balancer == "" {
			return "the Service has no LoadBalancer address"
		}
		return ""
	})
	alice := m.from("alice")
	m.awaitCaller(alice, net.JoinHostPort(balancer, "80"), m.identity("alice"))
	for _, node := range []string{clientNode, serverNode} {
		ip := m.Kubectl("get", "node", node, `--output=jsonpath={.status.addresses[?(@.type=="InternalIP")].address}`)
		m.awaitCaller(alice, net.JoinHostPort(ip, nodePort), m.identity("alice"))
	}
}

func (m strictMesh) checkNoEndpoints() {
	alice := m.from("alice")
	for _, port := range []string{"80", "90"} {
		m.awaitRefusal(alice, m.ServiceAddress("empty", port))
	}
}

// checkOnDemand calls bob, because no route and no second Service needs HTTP on that pod. The pod is strict,
// so a request without an identity has arrived as TCP over mutual TLS.
func (m strictMesh) checkOnDemand() {
	alice, address := m.from("alice"), m.ServiceAddress("bob", "80")
	m.awaitCaller(alice, address, m.identity("alice"))
	m.Kubectl("label", "service", "bob", onDemand)
	m.awaitCaller(alice, address, "")
	m.Kubectl("label", "service", "bob", mesh.HTTPLabel+"-")
	m.awaitCaller(alice, address, m.identity("alice"))
}

// checkPodDeletion deletes the server's pod under an idle keep-alive connection to its IP.
func (m strictMesh) checkPodDeletion() {
	address := net.JoinHostPort(m.podIP("server"), "8080")
	conn := must.Get(m.from("alice")(m.Context(), "tcp", address))(m)
	defer conn.Close()
	must.NoError(m, conn.SetDeadline(time.Now().Add(requestTimeout)))
	must.Get(fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: %s\r\n\r\n", address))(m)
	in := bufio.NewReader(conn)
	resp := must.Get(http.ReadResponse(in, nil))(m)
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusOK || resp.Close {
		m.Fatalf("want 200 on a connection that stays open, got %s with %v: %.200s (read error: %v)", resp.Status, resp.Header, body, err)
	}

	m.Kubectl("delete", "pod", m.pod("server"), waitFlag)
	must.NoError(m, conn.SetDeadline(time.Now().Add(requestTimeout)))
	if _, err := in.ReadByte(); !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		m.Errorf("reading after the pod's deletion: got %v, want a closed connection", err)
	}
}
