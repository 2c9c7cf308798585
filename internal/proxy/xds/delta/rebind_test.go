package delta

import (
	"slices"
	"testing"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"

	"aether.io/aether/internal/envoy/wire"
)

func TestSocketIsClosedOnlyIfKeepaliveChanges(t *testing.T) {
	listener := func(name, content string, port, idle uint32) set {
		s := set{}
		s.put(mustNew(t, name, &listenerv3.Listener{
			Name: name, StatPrefix: content, Address: wire.SocketAddress("127.0.0.1", port), TcpKeepalive: wire.Keepalive{IdleSeconds: idle}.Encode(),
		}))
		return s
	}
	for name, c := range map[string]struct {
		next set
		want []string
	}{
		"another change":             {listener("l", "2", 80, 60), []string{"listener l"}},
		"new keepalive":              {listener("l", "1", 80, 30), []string{"listener -l", "listener l"}},
		"new keepalive and port":     {listener("l", "1", 81, 30), []string{"listener l"}},
		"takeover":                   {listener("m", "1", 80, 60), []string{"listener m,-l"}},
		"takeover without keepalive": {listener("m", "1", 80, 0), []string{"listener -l", "listener m"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t, 7)
			b.tracker.Update(b.diff(listener("l", "1", 80, 60), true))
			b.connect()
			b.settle()
			b.sent = nil
			b.tracker.Update(b.diff(c.next, false))
			b.settle()
			if got := slices.DeleteFunc(b.sent, func(s string) bool { return s == "scope " }); !slices.Equal(got, c.want) {
				t.Errorf("sent %q, want %q", got, c.want)
			}
		})
	}
}

func TestListenerGetsScopesAfterARestartedEnvoyCouldNotBindIt(t *testing.T) {
	b, s := newFixture(t, 7), set{}
	s.put(clusterRes(t, "c", "1"))
	s.put(endpointsRes(t, "c", "1"))
	s.put(scopeRes(t, "s", "c", "1"))
	s.put(listenerRes(t, "l", "1"))
	b.tracker.Update(b.diff(s, true))
	b.connect()
	b.settle()

	b.envoy = newModel()
	b.envoy.portsTaken = true
	b.connect()
	for len(b.tracker.rejected) == 0 { // The retry must precede the removal of the rejected listener.
		moved := b.step()
		if !moved {
			t.Fatalf("Envoy rejected none of %q", b.sent)
		}
	}
	b.envoy.portsTaken = false
	b.tracker.Retry()
	b.settle()
	if len(b.envoy.listeners) != 1 || len(b.envoy.scopes) != 1 {
		t.Errorf("Envoy has %d listeners and the scopes %v after %q", len(b.envoy.listeners), b.envoy.scopes, b.sent)
	}
}
