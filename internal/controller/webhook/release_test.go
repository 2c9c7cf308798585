package webhook

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

func TestReleaseConfigTracksOnlyReleaseNamespace(t *testing.T) {
	r := NewReleaseConfig("aether-system")
	in := func(namespace, name string) *configv1.MeshConfig {
		c := &configv1.MeshConfig{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
		r.Observe([]object.Change{{Key: object.Key{Kind: object.MeshConfig, Namespace: namespace, Name: name}, Object: c}})
		return c
	}
	in("shop", "default")
	in("aether-system", "other")
	if got := r.Get(); got != nil {
		t.Errorf("got %v, want nil", got)
	}
	want := in("aether-system", "default")
	if got := r.Get(); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	k := object.Key{Kind: object.MeshConfig, Namespace: "aether-system", Name: "default"}
	r.Observe([]object.Change{{Key: k, Object: want, Rejection: "spec: no"}})
	if got := r.Get(); got != want {
		t.Errorf("after an invalid update got %v, want the last known good version", got)
	}
	r.Observe([]object.Change{{Key: k}})
	if got := r.Get(); got != nil {
		t.Errorf("after deletion got %v, want nil", got)
	}
}
