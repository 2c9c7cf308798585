package routing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
)

// TestConflictsAgreeWithPairwiseComparison applies random route changes and compares the
// incremental result with a direct reading of the rule.
func TestConflictsAgreeWithPairwiseComparison(t *testing.T) {
	overlap := func(a, b []gatewayv1.Hostname) bool {
		for _, x := range a {
			for _, y := range b {
				if _, ok := hostname.Intersect(strings.ToLower(string(x)), strings.ToLower(string(y))); ok {
					return true
				}
			}
		}
		return len(a) == 0 && len(b) == 0
	}
	type existing struct {
		key   object.Key
		hosts []gatewayv1.Hostname
	}
	g := &generator{Rand: rand.New(rand.NewPCG(1, 2))}
	r := newReplica(t)
	r.apply(readManifests(t, "testdata/grpc-conflicts.in.yaml")[:2]...) // the class and the Gateway
	parents := gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{{Name: "web", Port: ptr.To[gatewayv1.PortNumber](80)}}}
	var byAge [8]existing
	rejected := 0
	for step := range 500 {
		i := g.IntN(len(byAge))
		if old := byAge[i].key; old != (object.Key{}) {
			r.apply(object.Change{Key: old})
		}
		var hosts []gatewayv1.Hostname
		for range g.IntN(3) {
			hosts = append(hosts, g.host())
		}
		m := metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprint("r", len(byAge)-i), CreationTimestamp: metav1.Unix(int64(i), 0)}
		c := pick(g,
			change(&gatewayv1.HTTPRoute{ObjectMeta: m, Spec: gatewayv1.HTTPRouteSpec{CommonRouteSpec: parents, Hostnames: hosts}}, "HTTPRoute"),
			change(&gatewayv1.GRPCRoute{ObjectMeta: m, Spec: gatewayv1.GRPCRouteSpec{CommonRouteSpec: parents, Hostnames: hosts}}, "GRPCRoute"))
		r.apply(c)
		byAge[i] = existing{c.Key, hosts}

		var accepted []existing
		for _, e := range byAge {
			if e.key == (object.Key{}) {
				continue
			}
			want := "Accepted"
			if slices.ContainsFunc(accepted, func(older existing) bool { return older.key.Kind != e.key.Kind && overlap(older.hosts, e.hosts) }) {
				want = "HostnameConflict"
				rejected++
			} else {
				accepted = append(accepted, e)
			}
			if got := r.statuses[e.key].Value.(*gatewayv1.RouteStatus).Parents[0].Conditions[0].Reason; got != want {
				t.Fatalf("step %d: %s has reason %s, want %s; routes from oldest to newest: %+v", step, e.key, got, want, byAge)
			}
		}
	}
	if rejected == 0 {
		t.Error("the generator produced no conflict")
	}
}
