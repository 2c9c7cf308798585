package progress

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
)

// controller is a fake of the controller's inspection API.
type controller struct {
	mu     sync.Mutex // guards the fields below
	status string     // JSON status of the only Gateway
	ports  []uint32
}

func (c *controller) set(status string, ports ...uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status, c.ports = status, ports
}

func (c *controller) pages() map[string]inspect.Page {
	return map[string]inspect.Page{
		inspect.StatusPath: func(*http.Request) (any, error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			d := inspect.StatusDocument{Kind: "Gateway", Namespace: "default", Name: "web", Status: json.RawMessage(c.status)}
			return inspect.Statuses{Settled: true, Documents: []inspect.StatusDocument{d}}, nil
		},
		inspect.ProxiesPath: func(*http.Request) (any, error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			return []map[string]any{{"connected": true, "boundPorts": c.ports}}, nil
		},
	}
}

// condition returns a status condition as JSON.
func condition(kind, status, reason, message string) string {
	return `{"type":"` + kind + `","status":"` + status + `","reason":"` + reason + `","message":"` + message + `"}`
}

// When another process frees a port, Envoy binds it without any change event.
func TestWatchReportsChangesWithoutEvents(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	c := &controller{}
	c.set(`{"conditions":[`+condition("Programmed", "False", "Invalid", "no port")+`]}`, 8443)
	socket := filepath.Join(t.TempDir(), "s")
	log := slog.New(slog.DiscardHandler)
	running.Go(func() {
		_ = inspect.Serve(ctx, log, socket, inspect.Handler(log, &journal.Journal{}, c.pages(), nil)) // returns the cancellation error
	})
	lines := make(chan string, 16)
	n := New(Config{Bind: "127.0.0.1", Out: sink(lines)})
	client := inspect.NewClient(socket)
	defer client.Close()
	running.Go(func() { _ = n.watch(ctx, client) }) // returns the cancellation error
	running.Go(func() { n.Run(ctx) })
	await := func(want string) {
		t.Helper()
		for {
			select {
			case l := <-lines:
				if strings.Contains(l, want) {
					return
				}
			case <-ctx.Done():
				t.Fatalf("timed out waiting for output %q", want)
			}
		}
	}
	await("listening on 127.0.0.1:8443")
	c.set(`{"conditions":[`+condition("Programmed", "True", "Programmed", "live")+`]}`, 8080, 8443)
	await("Gateway/default/web: status problems resolved")
	await("listening on 127.0.0.1:8080")
	c.set(`{"conditions":[` + condition("Programmed", "True", "Programmed", "live") + `]}`)
	await(noListener)
}

// serve returns a client of a controller whose status page is the result of page.
func serve(t *testing.T, page func(brief bool) inspect.Statuses) *inspect.Client {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	server := httptest.NewServer(inspect.Handler(log, &journal.Journal{}, map[string]inspect.Page{
		inspect.StatusPath: func(r *http.Request) (any, error) { return page(r.URL.Query().Has(inspect.BriefParameter)), nil },
	}, nil))
	t.Cleanup(server.Close)
	return inspect.NewRemoteClient(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
	})
}

// The brief response omits both a fixed route and a deleted one.
func TestWatchReportsAFixedRouteButNotADeletedOne(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	fixed := []inspect.StatusDocument{document(t, "HTTPRoute/default/fixed", well)}
	client := serve(t, func(brief bool) inspect.Statuses {
		if brief {
			return inspect.Statuses{Settled: true}
		}
		return inspect.Statuses{Settled: true, Documents: fixed}
	})
	lines := make(chan string, 16)
	n := New(Config{Out: sink(lines)})
	n.problems.printed = map[string]string{"HTTPRoute/default/deleted": "no Service", "HTTPRoute/default/fixed": "no Service"}
	n.requestRefresh()
	running.Go(func() { _ = n.watch(ctx, client) }) // returns the cancellation error
	running.Go(func() { n.Run(ctx) })
	select {
	case first := <-lines: // the lines are sorted by object
		if !strings.Contains(first, "HTTPRoute/default/fixed: status problems resolved") {
			t.Errorf("printed %q", first)
		}
	case <-ctx.Done():
		t.Fatal("timed out waiting for output")
	}
}

func TestReadinessWaitsForGatewaysButNotForALargeBacklog(t *testing.T) {
	gateway := func(status, reason string) []inspect.StatusDocument {
		return []inspect.StatusDocument{document(t, "Gateway/default/web", `{"conditions":[`+condition("Programmed", status, reason, "")+`]}`)}
	}
	live, pending := gateway("True", "Programmed"), gateway("False", "Pending")
	for name, c := range map[string]struct {
		page inspect.Statuses
		want bool
	}{
		"settled":                     {inspect.Statuses{Settled: true, Documents: live}, true},
		"small backlog":               {inspect.Statuses{Backlog: maxBacklog, Documents: live}, false},
		"large backlog":               {inspect.Statuses{Backlog: maxBacklog + 1, Documents: live}, true},
		"large backlog, Gateway down": {inspect.Statuses{Backlog: maxBacklog + 1, Documents: pending}, false},
	} {
		client := serve(t, func(bool) inspect.Statuses { return c.page })
		if got := fetchStatuses(t.Context(), client, inspect.BriefStatusPath).readyToReport(); got != c.want {
			t.Errorf("%s: ready is %t, want %t", name, got, c.want)
		}
	}
}

// sink sends each write to a channel.
type sink chan<- string

func (s sink) Write(b []byte) (int, error) { s <- string(b); return len(b), nil }
