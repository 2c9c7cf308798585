package successor_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/successor"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/test/framework/must"
)

const (
	podPath  = "/api/v1/namespaces/system/pods/agent-1"
	nodePath = "/api/v1/nodes/node-1"
	setPath  = "/apis/apps/v1/namespaces/system/daemonsets/aether-agent"
)

// api serves an agent's pod, node and DaemonSet.
type api struct {
	pod      corev1.Pod
	node     corev1.Node
	set      appsv1.DaemonSet
	failures map[string]int // status codes by path
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if code := a.failures[r.URL.Path]; code != 0 {
		w.WriteHeader(code)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]runtime.Object{podPath: &a.pod, nodePath: &a.node, setPath: &a.set}[r.URL.Path])
}

func TestNoSuccessor(t *testing.T) {
	now := &metav1.Time{Time: time.Now()}
	all := []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	deleted := func(a *api) { a.failures[setPath] = http.StatusNotFound }
	taint := func(key string, effect corev1.TaintEffect, old, next []corev1.Toleration) func(*api) {
		return func(a *api) {
			a.node.Spec.Taints, a.pod.Spec.Tolerations, a.set.Spec.Template.Spec.Tolerations = []corev1.Taint{{Key: key, Effect: effect}}, old, next
		}
	}
	for name, c := range map[string]struct {
		change func(*api)
		want   string // part of the reason; "" for none, and "error" for an error
	}{
		"a rollout, deletion or eviction": {func(*api) {}, ""},
		"the DaemonSet is recreated":      {func(a *api) { a.set.UID = "new" }, ""},
		"the DaemonSet is deleted":        {deleted, "was deleted"},
		"a foreground deletion":           {func(a *api) { a.set.DeletionTimestamp = now }, "was deleted"},
		"the pod is not deleted":          {func(a *api) { deleted(a); a.pod.DeletionTimestamp = nil }, ""},
		"the pod is an orphan":            {func(a *api) { deleted(a); a.pod.OwnerReferences = nil }, ""},
		"another pod has the name":        {func(a *api) { deleted(a); a.pod.UID = "other" }, ""},
		"the DaemonSet is unreadable":     {func(a *api) { a.failures[setPath] = http.StatusForbidden }, "error"},
		"the node is deleted":             {func(a *api) { a.failures[nodePath] = http.StatusNotFound }, "error"},
		"the node loses its label":        {func(a *api) { a.node.Labels = nil }, "node selector"},
		"the affinity excludes the node": {func(a *api) {
			a.set.Spec.Template.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
				RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
					MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "mesh", Operator: corev1.NodeSelectorOpDoesNotExist}},
				}}},
			}}
		}, "affinity"},
		"a NoExecute taint":       {taint("gpu", corev1.TaintEffectNoExecute, nil, nil), "taint gpu"},
		"a tolerated taint":       {taint("gpu", corev1.TaintEffectNoExecute, all, all), ""},
		"a NoSchedule taint":      {taint("maintenance", corev1.TaintEffectNoSchedule, nil, nil), ""},
		"a toleration is dropped": {taint("gpu", corev1.TaintEffectNoSchedule, all, nil), "taint gpu"},
		"the node is shut down":   {taint(corev1.TaintNodeOutOfService, corev1.TaintEffectNoExecute, nil, nil), ""},
		"the CNI restarts":        {taint("node.cilium.io/agent-not-ready", corev1.TaintEffectNoExecute, nil, nil), ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := &api{failures: map[string]int{}}
			a.pod.UID, a.pod.DeletionTimestamp, a.pod.Spec.NodeName = "u", now, "node-1"
			a.pod.OwnerReferences = []metav1.OwnerReference{{Kind: "DaemonSet", Name: "aether-agent", UID: "old", Controller: new(true)}}
			a.node.Labels = map[string]string{"mesh": "true"}
			a.set.Name, a.set.UID, a.set.Spec.Template.Spec.NodeSelector = "aether-agent", "old", a.node.Labels
			c.change(a)
			server := httptest.NewServer(a)
			defer server.Close()
			checker, err := successor.New(&rest.Config{Host: server.URL}, "system")
			must.NoError(t, err)
			got, err := checker.NoSuccessor(t.Context(), fleet.Peer{ID: "agent-1", PodUID: "u"})
			if err != nil && got == "" {
				got = "error"
			}
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestDrainEnded(t *testing.T) {
	for name, c := range map[string]struct {
		deletion     *metav1.Time
		failure      int
		ended, fails bool
	}{
		"the node shuts down":           {},
		"the grace period continues":    {deletion: new(metav1.NewTime(time.Now().Add(time.Hour)))},
		"the grace period is shortened": {deletion: new(metav1.Now()), ended: true},
		"the pod is deleted by force":   {failure: http.StatusNotFound, ended: true},
		"the pod is unreadable":         {failure: http.StatusForbidden, fails: true},
	} {
		a := &api{failures: map[string]int{podPath: c.failure}}
		a.pod.DeletionTimestamp = c.deletion
		server := httptest.NewServer(a)
		t.Cleanup(server.Close)
		ended, err := must.Get(successor.New(&rest.Config{Host: server.URL}, "system"))(t).DrainEnded(t.Context(), fleet.Peer{ID: "agent-1"})
		if ended != c.ended || (err != nil) != c.fails {
			t.Errorf("%s: got %t, %v", name, ended, err)
		}
	}
}
