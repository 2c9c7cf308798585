//go:build component

package layer4_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// A listener can outlive its TCP proxy, for example if Envoy has rejected the listener's next version. Envoy starts
// no worker until all of its first listeners are warm.
func TestMissingProxyDoesNotBlockStartup(t *testing.T) {
	plane, err := dataplane.Start(t.Context(), dataplane.Config{Envoy: os.Getenv("AETHER_ENVOY")})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, plane.Close()) })
	apply := func(r *resource.Resource, err error) {
		t.Helper()
		must.NoError(t, err)
		outcome, err := plane.Apply(t.Context(), resource.Delta{Changed: []*resource.Resource{r}})
		if err != nil || len(outcome.Refused) > 0 {
			t.Fatalf("apply %s: %v, rejected: %v", r.Name, err, outcome.Refused)
		}
	}
	shows := func(page, want string) {
		t.Helper()
		wait.For(t, "the admin page changes", func() error {
			if got, err := plane.Admin(t.Context(), page); err != nil || !strings.Contains(got, want) {
				return fmt.Errorf("%s lacks %q: %.500s (error: %w)", page, want, got, err)
			}
			return nil
		})
	}
	const table, proxy = "default/db/5432", "default/db/5432|TCPRoute/default/db"
	c := client{port: freeport.One(t)}
	apply(envoy.Listener{Name: table, Address: "127.0.0.1", Port: uint32(c.port), Streams: []envoy.StreamChain{{Table: table, Host: "*", Proxy: proxy}}}.Resource())
	shows("/ready", "LIVE")
	c.await(t, "closed")

	apply(envoy.TCPProxy{Name: proxy, Telemetry: hcm.Stream{Table: table}, Backends: []envoy.WeightedCluster{{Cluster: "default/db/5432/tcp", Weight: 1}}}.Resource())
	shows("/config_dump?resource=ecds_filters", "default/db/5432/tcp")
}
