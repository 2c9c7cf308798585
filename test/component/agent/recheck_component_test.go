//go:build component

package agent_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// echoStreams returns the bytes of WebSockets, and those of request bodies as they arrive.
func echoStreams(w http.ResponseWriter, q *http.Request) {
	control := http.NewResponseController(w)
	if q.Header.Get("Upgrade") != "" {
		conn, _, _ := control.Hijack()
		defer conn.Close()
		_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, conn)
		return
	}
	for {
		_ = control.Flush()
		_, err := io.CopyN(w, q.Body, 1)
		if err != nil {
			return
		}
	}
}

// openEcho starts a gRPC stream or a WebSocket on its own connection. The result sends a byte and reads it back.
func openEcho(t *testing.T, from *netns.Pod, target string, grpc bool) func() error {
	t.Helper()
	transport := &http.Transport{DialContext: from.DialContext}
	q := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+target, http.NoBody))(t)
	q.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
	var out io.WriteCloser
	if grpc {
		transport.Protocols = unencryptedHTTP2()
		q.Method, q.Header = http.MethodPost, http.Header{"Content-Type": {"application/grpc"}}
		q.Body, out = io.Pipe()
	}
	q.Header.Set("X-Team", "blue")
	resp, err := transport.RoundTrip(q)
	must.NoError(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	if !grpc {
		must.NoError(t, expect(resp.StatusCode, http.StatusSwitchingProtocols))
		out = resp.Body.(io.WriteCloser)
	}
	echo := func() error {
		_, writeErr := out.Write([]byte{1})
		_, readErr := io.ReadFull(resp.Body, make([]byte, 1))
		return errors.Join(writeErr, readErr)
	}
	must.NoError(t, echo())
	return echo
}

func TestOpenRequestsEndWhenTheyLoseAccess(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.client, r.web = r.newPod(), netns.NewWith(t, r.config.NetnsDir, netns.IPv4Only)
	guest, listener := r.newPod(), r.web.Listen(t, fmt.Sprint(":", appPort))
	server := &http.Server{Handler: http.HandlerFunc(echoStreams), Protocols: unencryptedHTTP2()}
	server.Protocols.SetHTTP1(true)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")

	guestID := controlplane.Identity(namespace, "guest").String()
	allow := func(notFrom []string, notPaths ...mesh.PathPattern) func(*meshv1.Workload) {
		return mesh.Policies{Rules: &mesh.Rules{Allow: []mesh.Rule{{
			Name: "p/rules[0]", Principals: mesh.Principals(guestID)[1:], NotPrincipals: notFrom, Ports: []uint32{appPort},
			Requests: []mesh.RequestMatch{{NotPaths: notPaths, Headers: []mesh.HeaderMatch{{Name: "x-team", Values: []mesh.HeaderPattern{"blue"}}}}},
		}}}}.Encode
	}
	for name, pod := range map[string]*netns.Pod{"client": r.client, "guest": guest, "web": r.web} {
		c.schedule(name, allow(nil))
		must.NoError(t, r.add(t, name, pod, timeout))
		c.schedule(name, running(pod))
	}
	var kept, lost []func() error
	for _, address := range []string{serviceAddress(), addressOf(r.web, appPort)} {
		r.await(t, "a denial without the header", func() error {
			return errors.Join(forbidden(callAs("client", clientIn(r.client, false), address)), forbidden(callAs("guest", clientIn(guest, false), address)))
		})
		kept = append(kept, openEcho(t, r.client, address+"/chat", false), openEcho(t, r.client, address+"/a.B/Watch", true))
		lost = append(lost, openEcho(t, guest, address+"/chat", false), openEcho(t, guest, address+"/a.B/Watch", true), openEcho(t, r.client, address+"/admin", false))
	}

	c.schedule("web", allow([]string{guestID}, "/admin"))
	for i, echo := range lost {
		r.await(t, fmt.Sprint("the end of stream ", i), func() error { return expect(echo() != nil, true) })
	}
	for _, echo := range kept { // Envoy has reported these before the others
		must.NoError(t, echo())
	}
}
