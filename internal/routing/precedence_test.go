package routing

import (
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

func TestClusterSettingsOfSeveralPolicies(t *testing.T) {
	type settings struct {
		balancer     clusterv3.Cluster_LbPolicy
		requests     uint32
		healthChecks int
	}
	r := newReplica(t)
	r.apply(readManifests(t, "testdata/policy-precedence.in.yaml")...)
	for name, want := range map[string]settings{
		"shop/cart/80~edge/limits~edge/defaults":            {clusterv3.Cluster_RANDOM, 7, 1},
		"shop/cart/80~edge/limits~shop/reset~edge/defaults": {clusterv3.Cluster_LEAST_REQUEST, 7, 1},
		"shop/cart/80~edge/limits~shop/bound":               {clusterv3.Cluster_ROUND_ROBIN, 7, 0},
	} {
		var m clusterv3.Cluster
		tuned := r.resources[scope.SharedPool()][resource.Name{TypeURL: envoy.ClusterType, Name: name}]
		if tuned == nil || proto.Unmarshal(tuned.Payload, &m) != nil {
			t.Fatalf("cluster %s is missing", name)
		}
		got := settings{m.GetLbPolicy(), m.GetCircuitBreakers().GetThresholds()[0].GetMaxRequests().GetValue(), len(m.GetHealthChecks())}
		if got != want {
			t.Errorf("cluster %s has %+v, want %+v", name, got, want)
		}
	}
}
