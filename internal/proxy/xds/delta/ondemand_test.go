package delta

import (
	"slices"
	"strings"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/proxy/xds/kind"
)

func TestPodClustersAreSentOnDemand(t *testing.T) {
	const used, unused, missing = "pod/10.0.0.1", "pod/fd00::2", "pod/10.0.0.3"
	b, s := newFixture(t, 1), set{}
	apply := func(content string, names ...string) {
		for _, name := range names {
			s.put(mustNew(t, name, &clusterv3.Cluster{Name: name, AltStatName: content}))
		}
		b.tracker.Update(b.diff(s, false))
	}
	expect := func(step string, want ...string) {
		t.Helper()
		b.sent = nil
		b.settle()
		if got := slices.DeleteFunc(b.sent, func(r string) bool { return !strings.HasPrefix(r, "cluster") }); !slices.Equal(got, want) {
			t.Fatalf("%s: sent %q, want %q", step, got, want)
		}
	}
	apply("1", used, unused, "pod/service/80")
	b.connect()
	expect("the first response", "cluster pod/service/80")
	b.envoy.subscribe(kind.Clusters, used)
	expect("a request", "cluster "+used)
	apply("2", used, unused)
	expect("a change", "cluster "+used)
	b.envoy.subscribe(kind.Clusters, missing)
	expect("a request for an unknown pod", "cluster -"+missing)
	apply("1", missing)
	expect("the unknown pod appears", "cluster "+missing)

	b.tracker.Close()
	apply("3", used, unused)
	b.connect()
	expect("a new stream", "cluster "+used+","+missing+",pod/service/80")
	clear(s)
	apply("")
	expect("a removal", "cluster -"+used+",-"+missing+",-pod/service/80")
}

func TestAPreloadedPodClusterIsSentAndStaysCurrent(t *testing.T) {
	b, s := newFixture(t, 1), set{}
	b.tracker.Update(b.diff(s, false))
	b.connect()
	for i, step := range []struct{ preload, sent bool }{{false, false}, {true, true}, {false, true}} {
		cluster, err := mesh.PodCluster(&meshv1.Peer{Ip: "10.0.0.1", Identity: "spiffe://td/ns/shop/sa/db"}, step.preload, 0)
		if err != nil {
			t.Fatal(err)
		}
		s.put(cluster)
		b.tracker.Update(b.diff(s, false))
		b.sent = nil
		b.settle()
		if got := slices.Contains(b.sent, "cluster pod/10.0.0.1"); got != step.sent {
			t.Fatalf("step %d: sent %q, want the cluster to be sent = %t", i, b.sent, step.sent)
		}
	}
}
