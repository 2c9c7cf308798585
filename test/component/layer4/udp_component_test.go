//go:build component

package layer4_test

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// responder answers each datagram with its name, the sender's address and the payload.
type responder struct {
	name    string
	port    int
	counted atomic.Int64 // datagrams with the payload "count"
}

func startResponder(t *testing.T, name string) *responder {
	t.Helper()
	c, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	r := &responder{name: name, port: c.LocalAddr().(*net.UDPAddr).Port}
	go func() {
		buffer := make([]byte, 1<<16)
		for n, from, err := c.ReadFrom(buffer); err == nil; n, from, err = c.ReadFrom(buffer) {
			if string(buffer[:n]) == "count" {
				r.counted.Add(1)
			}
			_, _ = c.WriteTo(fmt.Appendf(nil, "%s %s %s", name, from, buffer[:n]), from) // the client notices a loss
		}
	}()
	return r
}

func (r *responder) service() string { return service(r.name, "UDP", r.port) }

// session is a client socket.
type session struct{ net.Conn }

func openSession(t *testing.T, port int) session {
	t.Helper()
	c, err := new(net.Dialer).DialContext(t.Context(), "udp", fmt.Sprint("127.0.0.1:", port))
	must.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return session{c}
}

// ask returns the response to a datagram, or the error.
func (s session) ask(payload string, wait time.Duration) string {
	fmt.Fprint(s, payload)
	_ = s.SetReadDeadline(time.Now().Add(wait)) // cannot fail on an open socket
	buffer := make([]byte, 1<<16)
	n, err := s.Read(buffer)
	if err != nil {
		return err.Error()
	}
	return string(buffer[:n])
}

// awaitSession waits until a new session reaches a responder. It returns the session and the response to
// "ping", which includes the address of Envoy's socket for that session.
func awaitSession(t *testing.T, port int, name string) (s session, response string) {
	t.Helper()
	wait.For(t, "a session is answered", func() error {
		s = openSession(t, port)
		if response = s.ask("ping", 200*time.Millisecond); !strings.HasPrefix(response, name+" ") {
			return fmt.Errorf("got %q, want a response from %s", response, name)
		}
		return nil
	})
	return s, response
}

func (r rig) testUDP(t *testing.T) {
	port, stream := freeport.One(t), startServer(t, "stream", nil)
	one, two, three := startResponder(t, "one"), startResponder(t, "two"), startResponder(t, "three")
	r.apply(t, "udp", gateway("udp", listener("udp", "UDP", port), listener("tcp", "TCP", port)),
		one.service(), service("pair", "UDP", two.port, three.port), stream.service(), route("TCPRoute", "udp", "udp/tcp", "stream"))
	r.apply(t, "udp-route", route("UDPRoute", "udp", "udp/udp", "one"))
	client{port: port}.await(t, "stream")
	held, first := awaitSession(t, port, "one")
	if large := strings.Repeat("x", 8000); !strings.HasSuffix(held.ask(large, timeout), large) {
		t.Error("a datagram of 8000 bytes was not forwarded")
	}
	checkBatches(t, openSession(t, port))

	// The Service "stream" has no UDP port, so its share is dropped.
	r.apply(t, "udp-route", route("UDPRoute", "udp", "udp/udp", "one=1", "pair=2", "stream=1"))
	awaitSession(t, port, "two")
	if got := held.ask("ping", timeout); got != first {
		t.Errorf("the session did not survive a change of weights: got %q, want %q", got, first)
	}
	for range 100 {
		fmt.Fprint(openSession(t, port), "count")
	}
	// Each of Envoy's workers has its own round robin.
	wait.For(t, "the sessions are spread", func() error {
		for _, to := range []*responder{one, two, three} {
			if n := to.counted.Load(); n < 18 || n > 32 {
				return fmt.Errorf("%s received %d of 100 sessions, want about 25", to.name, n)
			}
		}
		return nil
	})

	// A session whose endpoint leaves the route is logged, and continues with another endpoint.
	r.apply(t, "udp-route", route("UDPRoute", "udp", "udp/udp", "pair"))
	r.logged(t, map[string]string{
		"protocol": "udp", "upstream_host": fmt.Sprint("127.0.0.1:", one.port), "client_address": "127.0.0.1",
		"datagrams_received": "3", "datagrams_sent": "3", "bytes_received": "8008",
	})
	if got := held.ask("ping", timeout); !strings.HasPrefix(got, "t") {
		t.Errorf("got %q, want a response from two or three", got)
	}
}

// The session with the short timeout starts last, so it can end first only because of its Gateway's parameters.
func (r rig) testUDPIdleTimeout(t *testing.T) {
	open := func(name string, seconds int) (*responder, session, string) {
		port, to := freeport.One(t), startResponder(t, name)
		r.apply(t, name, to.service(), route("UDPRoute", name, name+"/udp", name),
			fmt.Sprintf("{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: %s}, spec: {clients: {udpIdleTimeoutSeconds: %d}}}", name, seconds),
			gatewayWithParameters(name, listener("udp", "UDP", port)))
		s, response := awaitSession(t, port, name)
		return to, s, response
	}
	_, long, first := open("long", 3600)
	short, _, _ := open("short", 1)
	r.logged(t, map[string]string{"protocol": "udp", "upstream_host": fmt.Sprint("127.0.0.1:", short.port)})
	if got := long.ask("ping", timeout); got != first {
		t.Errorf("the session with the long timeout ended: got %q, want %q", got, first)
	}
}
