//go:build cluster

package chaos_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/traffic"
)

const (
	shop = "shop.example.com"
	// interval separates a client's requests, and the messages of a long-lived WebSocket.
	interval = 50 * time.Millisecond
	timeout  = 15 * time.Second // a slower response counts as lost
	// minResponses is the number of responses that each kind of client must receive. It is low because a
	// WebSocket session takes two seconds and some faults last only five.
	minResponses = 2
)

// httpKinds are the HTTP clients. None of them repeats a request that the server may have processed.
var httpKinds = []traffic.Kind{traffic.Once, traffic.Fresh, traffic.HTTP2, traffic.WebSocket}

// load is the traffic of one scenario.
type load struct {
	t             *testing.T
	gateway, mesh path
	stop          context.CancelFunc
	ended         sync.WaitGroup
}

// path is the traffic through the Gateways, or the traffic between pods.
type path struct {
	flows   map[string]*traffic.Flow
	sockets []*longSocket

	mu     sync.Mutex // guards single
	single tally      // the requests of sendOnce
}

// send starts traffic through a Gateway to a plain and to a meshed backend, and between two meshed pods. It
// continues until finish is called or the test ends.
func (r *rig) send() *load {
	r.Helper()
	ctx, cancel := context.WithCancel(r.Context())
	l := &load{t: r.T, stop: cancel}
	l.gateway.flows, l.mesh.flows = map[string]*traffic.Flow{}, map[string]*traffic.Flow{}
	r.Cleanup(func() { cancel(); l.ended.Wait() })
	start := func(p *path, name string, dial traffic.Dial, address string) {
		p.flows[name] = traffic.StartWith(r, traffic.Config{Dial: dial, Address: address, Host: shop, Kinds: httpKinds, Interval: interval})
		socket := &longSocket{name: name, dial: dial, address: address}
		p.sockets = append(p.sockets, socket)
		l.ended.Go(func() { socket.run(ctx) })
	}
	outside := (&net.Dialer{}).DialContext
	start(&l.gateway, "Gateway to a plain backend", outside, r.address(mainTenant))
	if r.meshed {
		m := r.mesh()
		client := r.from("client")
		start(&l.gateway, "Gateway to a meshed backend", outside, r.address(meshTenant))
		start(&l.mesh, "HTTP between pods", client, m.ServiceAddress("server", "80"))
		l.mesh.flows["gRPC between pods"] = traffic.StartWith(r, traffic.Config{
			Dial: client, Address: m.ServiceAddress("server", "80"), Host: shop, Kinds: []traffic.Kind{traffic.GRPC}, Interval: interval,
		})
		l.mesh.flows["TCP between pods"] = traffic.StartWith(r, traffic.Config{
			Dial: client, Address: m.ServiceAddress("server", "90"), Kinds: []traffic.Kind{traffic.TCP}, Interval: interval,
		})
	}
	return l
}

// from returns a dialer inside the pod of a meshed application.
func (r *rig) from(app string) traffic.Dial {
	r.Helper()
	return r.mesh().DialFrom(r.mesh().PodField(app, ".metadata.name"))
}

// sendOnce sends and counts one request of each kind in c.
func (r *rig) sendOnce(p *path, name string, c traffic.Config) {
	r.Helper()
	for _, kind := range c.Kinds {
		err := c.Send(r.Context(), kind)
		p.mu.Lock()
		if p.single.sent++; err != nil {
			p.single.lost++
			r.Errorf("%s %s, %s: %v", timestamp(), name, kind, err)
		}
		p.mu.Unlock()
	}
}

// finish stops the traffic and counts it. It fails the test if a request was lost, or if the long-lived
// WebSockets were disconnected more often than the scenario allows.
func (l *load) finish(s scenario) (gateway, mesh tally) {
	l.t.Helper()
	l.stop()
	for _, p := range []*path{&l.gateway, &l.mesh} {
		for _, flow := range p.flows {
			l.ended.Go(flow.Finish)
		}
	}
	l.ended.Wait()
	meshDisconnects := 0
	if s.replacesAgents {
		meshDisconnects = 2
	}
	return l.gateway.count(l.t, s.disconnects), l.mesh.count(l.t, meshDisconnects)
}

// count adds up the finished traffic. Each disconnect beyond the allowed number is a lost message.
func (p *path) count(t *testing.T, allowed int) tally {
	t.Helper()
	total := p.single
	for _, name := range slices.Sorted(maps.Keys(p.flows)) {
		flow := p.flows[name]
		t.Log(name)
		flow.Stop(t)
		total.lost += flow.Losses()
		for kind, n := range flow.Counts() {
			if total.sent += n; n < minResponses {
				t.Errorf("%s, %s: too few responses: %d", name, kind, n)
			}
		}
	}
	disconnects := 0
	for _, h := range p.sockets {
		t.Logf("%s, long-lived WebSocket: %d responses, %d disconnects, last error: %v", h.name, h.answers, h.disconnects, h.last)
		total.sent += h.answers + h.disconnects
		if disconnects += h.disconnects; h.lost != nil {
			total.sent, total.lost = total.sent+1, total.lost+1
			t.Errorf("%s: the long-lived WebSocket lost a response: %v", h.name, h.lost)
		}
		if h.answers < minResponses {
			t.Errorf("%s, long-lived WebSocket: too few responses: %d", h.name, h.answers)
		}
	}
	if disconnects > allowed {
		total.lost += disconnects - allowed
		t.Errorf("long-lived WebSockets were disconnected %d times, want at most %d", disconnects, allowed)
	}
	return total
}

// longSocket keeps a WebSocket open and reconnects when it closes. A message in flight at that moment counts
// as a disconnect and not as a loss.
type longSocket struct {
	name, address string
	dial          traffic.Dial

	// run owns the fields below until it returns.
	answers, disconnects int
	last                 error // cause of the latest disconnect
	lost                 error // first timeout, wrong echo or failed upgrade
}

// run returns when ctx is done or after the first loss.
func (h *longSocket) run(ctx context.Context) {
	for ctx.Err() == nil && h.lost == nil {
		conn, r, err := h.open(ctx)
		if err != nil {
			if ctx.Err() == nil {
				h.lost = fmt.Errorf("%s: open: %w", timestamp(), err)
			}
			return
		}
		h.talk(ctx, conn, r)
		_ = conn.Close()
	}
}

func (h *longSocket) open(ctx context.Context) (net.Conn, *bufio.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := h.dial(ctx, "tcp", h.address)
	if err != nil {
		return nil, nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(timeout))
	r := bufio.NewReader(conn)
	resp, err := echo.Upgrade(conn, r, "GET / HTTP/1.1\r\nhost: "+shop+"\r\n")
	if err == nil {
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusSwitchingProtocols {
			err = errors.New(resp.Status)
		}
	}
	if err == nil {
		_, err = echo.ReadText(r) // the first message describes the upgrade request
	}
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, r, nil
}

// talk sends messages until the connection closes or ctx is done.
func (h *longSocket) talk(ctx context.Context, conn net.Conn, r *bufio.Reader) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		_ = conn.SetDeadline(time.Now().Add(timeout))
		text, got := strconv.Itoa(h.answers), ""
		err := echo.WriteText(conn, text, true)
		if err == nil {
			got, err = echo.ReadText(r)
		}
		late, isNet := errors.AsType[net.Error](err)
		switch {
		case isNet && late.Timeout():
			h.lost = err
			return
		case err != nil:
			h.disconnects, h.last = h.disconnects+1, fmt.Errorf("%s: %w", timestamp(), err)
			return
		case got != text:
			h.lost = fmt.Errorf("%q came back as %q", text, got)
			return
		}
		h.answers++
	}
}
