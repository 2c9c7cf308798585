package localsecret_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"go.uber.org/goleak"

	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/localsecret"
	"aether.io/aether/test/framework/controller"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// recorder holds the latest update, and reports all of its resources as both pending and rejected.
type recorder struct{ last resource.Update }

func (r *recorder) Apply(_ context.Context, u resource.Update) (resource.Outcome, error) {
	r.last = u
	return r.Observed().Outcome, nil
}

func (r *recorder) Held() resource.Received {
	return resource.Received{Version: r.last.Version, Resources: r.last.Changed, Refused: r.Observed().Refused}
}

func (r *recorder) Observe() <-chan struct{} { return nil }

func (r *recorder) Observed() resource.Observed {
	var o resource.Observed
	for _, c := range r.last.Changed {
		o.Pending, o.Refused = append(o.Pending, c.Name), append(o.Refused, resource.Rejection{Name: c.Name})
	}
	return o
}

func newIdentity(t *testing.T) *identity.Source {
	t.Helper()
	ca := controller.New(t)
	source, err := identity.New(identity.Config{
		Endpoint: ca.Bootstrap.Endpoint(), TokenPath: ca.TokenPath(), BundlePath: ca.BundlePath(),
		TrustDomain: spiffeid.RequireTrustDomainFromString(controller.TrustDomain), ServerID: spiffeid.RequireFromString(controller.ServerID),
	})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = source.Run(t.Context()) })
	for changed := source.Changed(); source.Current() == nil; changed = source.Changed() {
		if err := source.Failure(); err != nil {
			t.Fatal(err)
		}
		<-changed
	}
	return source
}

func TestSecretsReachOnlyEnvoyAndOnlyOnceNeeded(t *testing.T) {
	next := &recorder{}
	a := localsecret.New(next, localsecret.BuiltIn{Source: newIdentity(t)}, slog.New(slog.DiscardHandler))
	const alone, withSecrets = "[Cluster cart]", "[Cluster cart Secret aether-proxy-roots Secret aether-proxy-svid]"
	for i, step := range []struct{ identity, want string }{{"", alone}, {"spiffe://td/ns/shop/sa/cart", withSecrets}, {"", withSecrets}} {
		peers := envoy.Endpoints{Addresses: []envoy.Address{{Identity: step.identity}}}.MeshPeers()
		cluster, err := envoy.Cluster{Name: "cart", Peers: peers}.Resource()
		if err != nil {
			t.Fatal(err)
		}
		outcome, err := a.Apply(t.Context(), resource.Update{Version: "v", Full: true, Changed: []*resource.Resource{cluster}})
		if got := fmt.Sprint(resource.NamesOf(next.last.Changed...)); err != nil || got != step.want || next.last.Version != "v" {
			t.Errorf("step %d: passed on %s as version %q, %v, want %s", i, got, next.last.Version, err, step.want)
		}
		held, observed := a.Held(), a.Observed()
		visible := slices.Concat(resource.NamesOf(held.Resources...), outcome.Pending, observed.Pending)
		for _, r := range slices.Concat(held.Refused, outcome.Refused, observed.Refused) {
			visible = append(visible, r.Name)
		}
		if want := slices.Repeat([]resource.Name{cluster.Name}, 6); !slices.Equal(visible, want) {
			t.Errorf("step %d: the discovery client sees %v", i, visible)
		}
	}
}
