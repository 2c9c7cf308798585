//go:build cluster

package chaos_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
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
	shop            = "shop.example.com"
	messageInterval = 50 * time.Millisecond // interval between WebSocket messages
	timeout         = 15 * time.Second      // a slower response counts as lost
	// minResponses is the number of responses that each kind of client must receive. It is low because a
	// WebSocket session takes two seconds and some faults last only five.
	minResponses = 2
)

// load is continuous requests and long-lived WebSockets to one Gateway.
type load struct {
	flow    *traffic.Flow
	sockets []*longSocket
	stop    context.CancelFunc
	ended   sync.WaitGroup
}

// send sends traffic to the address until check is called or the test ends.
func send(t *testing.T, address string) *load {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &load{flow: traffic.Start(t, address, shop, append(slices.Clone(traffic.Kinds), traffic.Once)...), stop: cancel}
	for range 2 {
		h := &longSocket{address: address}
		l.sockets = append(l.sockets, h)
		l.ended.Go(func() { h.run(ctx) })
	}
	t.Cleanup(func() { cancel(); l.ended.Wait() })
	return l
}

// check stops the traffic. It fails the test if a request was lost or the long-lived WebSockets were
// disconnected more than cuts times.
func (l *load) check(t *testing.T, disconnects int) {
	t.Helper()
	l.stop()
	l.ended.Wait()
	l.flow.Stop(t)
	for kind, n := range l.flow.Counts() {
		if n < minResponses {
			t.Errorf("%s: too few responses: %d", kind, n)
		}
	}
	cut := 0
	for _, h := range l.sockets {
		t.Logf("long-lived WebSocket: %d responses, %d disconnects, last error: %v", h.answers, h.disconnects, h.last)
		if cut += h.disconnects; h.lost != nil {
			t.Errorf("long-lived WebSocket lost a response: %v", h.lost)
		}
		if h.answers < minResponses {
			t.Errorf("long-lived WebSocket: too few responses: %d", h.answers)
		}
	}
	if cut > disconnects {
		t.Errorf("long-lived WebSockets were disconnected %d times, want at most %d", cut, disconnects)
	}
}

// longSocket keeps a WebSocket open and reconnects when it closes. A message in flight at that moment counts
// as a disconnect and not as a loss.
type longSocket struct {
	address string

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
				h.lost = fmt.Errorf("%s: open: %w", time.Now().UTC().Format("15:04:05.000"), err)
			}
			return
		}
		h.talk(ctx, conn, r)
		_ = conn.Close()
	}
}

func (h *longSocket) open(ctx context.Context) (net.Conn, *bufio.Reader, error) {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", h.address)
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
	tick := time.NewTicker(messageInterval)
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
			h.disconnects, h.last = h.disconnects+1, err
			return
		case got != text:
			h.lost = fmt.Errorf("%q came back as %q", text, got)
			return
		}
		h.answers++
	}
}
