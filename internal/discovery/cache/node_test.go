package cache_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

var node, _ = scope.Node("node-1")

func subscribeAgent(t *testing.T, w *cache.Cache, s scope.Scope) *cache.Subscription {
	t.Helper()
	sub, err := w.Subscribe(t.Context(), s, fleet.Peer{ID: "agent-1", Node: "node-1"}, snapshot.ClientState{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return sub
}

func publishOnNode(w *cache.Cache, d resource.Delta) {
	w.Publish(map[scope.Scope]resource.Delta{node: d}, resource.Watermark{})
}

func TestNodeWithoutPodsGetsTheSharedResource(t *testing.T) {
	w := synced(cache.Config{}, nil)
	roots, rotated, pod := res(t, "roots", "1"), res(t, "roots", "2"), res(t, "pod", "1")
	w.Share(roots)
	sub := subscribeAgent(t, w, node)
	defer sub.Close()
	want := func(r *resource.Resource) {
		t.Helper()
		snap := next(t, sub)
		if diff := cmp.Diff([]*resource.Resource{r}, snap.Changed); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		ack(t, sub, snap, resource.Outcome{})
	}
	want(roots)
	publishOnNode(w, resource.Delta{Changed: []*resource.Resource{pod}})
	want(pod)
	w.Share(rotated)
	want(rotated)
}

func TestNodeScopeVersionDoesNotDependOnOrder(t *testing.T) {
	roots, pod := res(t, "roots", "1"), resource.Delta{Changed: []*resource.Resource{res(t, "pod", "1")}}
	rootsFirst, podFirst := synced(cache.Config{}, nil), synced(cache.Config{}, nil)
	rootsFirst.Share(roots)
	publishOnNode(rootsFirst, pod)
	publishOnNode(podFirst, pod)
	podFirst.Share(roots)
	if a, b := rootsFirst.Version(node), podFirst.Version(node); a != b || len(podFirst.Resources(node)) != 2 {
		t.Errorf("versions %s and %s with resources %v", a, b, podFirst.Resources(node))
	}
}

func TestNodeScopeIsRemovedWithItsLastPodAndAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := synced(cache.Config{Retention: time.Minute}, nil)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = w.Run(ctx) }()
		want := func(when string, exists bool) {
			t.Helper()
			synctest.Wait()
			if slices.Contains(w.Scopes(), node) != exists {
				t.Errorf("%s: scopes %v, want the node's: %t", when, w.Scopes(), exists)
			}
		}
		pod := res(t, "pod", "1")
		add, remove := resource.Delta{Changed: []*resource.Resource{pod}}, resource.Delta{Removed: names(pod)}
		w.Share(res(t, "roots", "1"))
		publishOnNode(w, add)
		want("a pod without an agent", true)
		publishOnNode(w, remove)
		want("the pod is deleted", false)

		sub := subscribeAgent(t, w, node)
		publishOnNode(w, add)
		publishOnNode(w, remove)
		want("an agent without pods", true)
		sub.Close()
		<-time.After(time.Minute)
		want("the agent is gone", false)
	})
}

func TestNodeScopeIsNotThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := synced(cache.Config{Rate: 1, Burst: 1}, nil)
		sub := subscribeAgent(t, w, node)
		ack(t, sub, next(t, sub), resource.Outcome{})
		proxies := newProxyGroup(t, w, 10)
		for _, content := range []string{"1", "2", "3"} {
			publishOnNode(w, resource.Delta{Changed: []*resource.Resource{res(t, "pod", content)}})
			ack(t, sub, next(t, sub), resource.Outcome{})
		}
		w.Publish(change(res(t, "route", "1")), resource.Watermark{})
		if n := proxies.take(); n != 10 {
			t.Errorf("after pod changes, %d of 10 proxies got a route at once", n)
		}
		publishOnNode(w, resource.Delta{Changed: []*resource.Resource{res(t, "pod", "4")}})
		next(t, sub) // although the route used up all tokens
	})
}

func TestAgentIsListedOnceWithTheRejectionsOfBothStreams(t *testing.T) {
	pod := res(t, "pod", "1")
	w := synced(cache.Config{}, map[scope.Scope]resource.Delta{scope.Mesh(): {}, node: {Changed: []*resource.Resource{pod}}})
	meshSub, nodeSub := subscribeAgent(t, w, scope.Mesh()), subscribeAgent(t, w, node)
	defer meshSub.Close()
	ack(t, meshSub, next(t, meshSub), resource.Outcome{})
	ack(t, nodeSub, next(t, nodeSub), refused(pod))
	if got := w.Proxies(); len(got) != 1 || got[0].Scope != scope.Mesh() || len(got[0].Refused) != 1 {
		t.Errorf("proxies %+v, want one in the Mesh scope that rejects the pod", got)
	}
	nodeSub.Close() // it may have moved to another replica
	if got := w.Proxies(); len(got) != 1 || !got[0].Current || got[0].Laggard != "" {
		t.Errorf("proxies %+v, want one that is current", got)
	}
}
