package limitstore

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/redis/go-redis/v9"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/ratelimit"
	"aether.io/aether/test/framework/must"
)

func newStore(t *testing.T, settings traffic.LimitStore) *Store {
	t.Helper()
	r := must.Get(settings.Resource())(t)
	return must.Get(New(Config{Settings: func() *resource.Resource { return r }, Log: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry()}))(t)
}

func expectFailure(t *testing.T, s *Store, want string) {
	t.Helper()
	if got := s.Checks(); len(got) != 1 || got[0].State != fleet.CheckFailed || !strings.Contains(got[0].Reason, want) || s.active.Load() != nil {
		t.Errorf("got %v, want no client and a failure with %q", got, want)
	}
}

func TestInvalidSettingsFailTheCheck(t *testing.T) {
	for want, settings := range map[string]traffic.LimitStore{
		"does not exist": {Problem: "the Secret does not exist"},
		"ca.crt":         {TLS: true, CACerts: []byte("text")},
		"tls.key":        {TLS: true, ClientKey: []byte("text")},
	} {
		s := newStore(t, settings)
		s.refresh(t.Context())
		expectFailure(t, s, want)
	}
}

func TestOneTimeoutMakesRequestsSkipTheServer(t *testing.T) {
	silent := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer silent.Close()
	s := newStore(t, traffic.LimitStore{})
	s.active.Store(&client{
		settings: traffic.LimitStore{Timeout: 20 * time.Millisecond}, script: redis.NewScript(takeSource),
		redis: redis.NewClient(&redis.Options{Addr: silent.Addr().String(), ContextTimeoutEnabled: true}),
	})
	// The cancellation must not become the reason.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got := s.Take(ctx, []ratelimit.Bucket{{}}); got.Wait != 0 {
		t.Errorf("the request must wait %s", got.Wait)
	}
	expectFailure(t, s, "did not answer in time")
}

func TestReasonOmitsQuotedArguments(t *testing.T) {
	got := reason(errors.New("ERR unknown command 'auth', with args beginning with: 'secret'"))
	if got != "ERR unknown command 'auth'" {
		t.Error(got)
	}
}
