package stage

import (
	"slices"
	"testing"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	servicev3 "github.com/envoyproxy/go-control-plane/envoy/config/ratelimit/v3"
	limitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/local_ratelimit/v3"
	ratelimitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ratelimit/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/test/framework/must"
)

// countedChains returns more chains than there are stages. The given number of them have a shared counter.
func countedChains(t *testing.T, shared int) []Chain {
	t.Helper()
	service := &corev3.GrpcService{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{ClusterName: "c"}}}
	var chains []Chain
	for i, name := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		c := must.Get(New(Limit, &limitv3.LocalRateLimit{StatPrefix: name}))(t)
		c.Name, c.Stateful = name, true
		chains = append(chains, must.Get(c.WithCounter(&ratelimitv3.RateLimit{RateLimitService: &servicev3.RateLimitServiceConfig{GrpcService: service}}, i < shared))(t))
	}
	return chains
}

func TestSharedCountersAreOmittedLast(t *testing.T) {
	for shared, want := range map[int]bool{0: false, 2: false, 7: true} {
		arranged, fits := Arrange(countedChains(t, shared))
		if got := slices.ContainsFunc(arranged, Chain.OmitsSharedCounter); !fits || got != want {
			t.Errorf("%d shared counters: fits is %t, and omitted is %t", shared, fits, got)
		}
	}
}

// Envoy would skip the filters behind a counter.
func TestJoinedChainsKeepOnlyAFinalCounter(t *testing.T) {
	chains := countedChains(t, 0)
	joined, _ := Arrange(chains)
	set := Set{Table: "table"}
	set.Add(joined, "host")
	filters := set.instances[Limit][joined[0].instance("host")].filters
	if len(filters) != len(chains)+1 {
		t.Fatalf("got %d filters, want each limit and one counter", len(filters))
	}
	var got ratelimitv3.RateLimit
	if err := proto.Unmarshal(filters[len(chains)].config, &got); err != nil || got.GetDomain() != "table|g|host" {
		t.Errorf("the last filter has the domain %q, %v", got.GetDomain(), err)
	}
}
