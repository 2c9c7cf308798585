package kube

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

func TestWatchingPodsIsOptional(t *testing.T) {
	for name, c := range map[string]struct {
		config Config
		want   []string // watermark keys
	}{
		"by default":         {Config{}, nil},
		"in all namespaces":  {Config{Pods: true}, []string{"pods"}},
		"in some namespaces": {Config{Pods: true, Namespaces: []string{"a", "b"}, Class: "c"}, []string{"pods/a", "pods/b"}},
	} {
		c.config.Client = &rest.Config{}
		s, err := New(c.config)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, k := range s.kinds {
			if k.Name == object.Pod {
				got = append(got, k.positionKey())
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: watches %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyPodUpdatesThatAffectTheMeshAreChanges(t *testing.T) {
	for name, c := range map[string]struct {
		update  func(*corev1.Pod)
		changes int
	}{
		"it starts running":     {func(p *corev1.Pod) { p.Status.Phase = corev1.PodRunning }, 0},
		"it becomes ready":      {func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionTrue }, 1},
		"a container restarts":  {func(p *corev1.Pod) { p.Status.ContainerStatuses = []corev1.ContainerStatus{{RestartCount: 1}} }, 0},
		"it is still not ready": {func(p *corev1.Pod) { p.Status.Conditions[0].Message = "containers with unready status" }, 0},
		"a new image":           {func(p *corev1.Pod) { p.Generation, p.Spec.Containers[0].Image = 2, "v2" }, 0},
		"a selectable label":    {func(p *corev1.Pod) { p.Labels = map[string]string{"app.kubernetes.io/component": "web"} }, 1},
		"an annotation":         {func(p *corev1.Pod) { p.Annotations = map[string]string{"a": "b"} }, 0},
		"it opts out":           {func(p *corev1.Pod) { p.Labels = map[string]string{mesh.ManagedLabel: "false"} }, 1},
		"it gets an address":    {func(p *corev1.Pod) { p.Status.PodIPs = []corev1.PodIP{{IP: "10.0.0.1"}} }, 1},
		"it is enrolled":        {func(p *corev1.Pod) { p.Status.Conditions[0].Type = mesh.Condition }, 1},
		"it terminates":         {func(p *corev1.Pod) { p.DeletionTimestamp = new(metav1.Unix(1, 0)) }, 1},
		"it is replaced":        {func(p *corev1.Pod) { p.UID = "another" }, 1},
	} {
		in := newBatcher(1, time.Now)
		in.complete()
		r := reader{in, newMirror(newKind(routing.PodKind(), types.NamespacedName{}, nil), in, nil, &lastGood{})}
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "cart", UID: "u", Generation: 1, ResourceVersion: "1"},
			Spec:       corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{Image: "v1"}}},
			Status:     corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionFalse}}},
		}
		if err := r.Replace([]any{pod.DeepCopy()}, "1"); err != nil || len(r.changes(t)) != 1 {
			t.Fatalf("%s: the listed pod is not a change: %v", name, err)
		}
		pod.ResourceVersion = "2"
		c.update(pod)
		if err := r.Update(pod); err != nil {
			t.Fatal(err)
		}
		if got := r.changes(t); len(got) != c.changes {
			t.Errorf("%s: %d changes, want %d", name, len(got), c.changes)
		}
	}
}
