package trustbundle

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/infra"
)

type fakeGateways struct{ synced bool }

func (*fakeGateways) DedicatedNamespaces() []string { return []string{"shop"} }
func (g *fakeGateways) Synced() bool                { return g.synced }

func TestOnlyUnusedManagedBundlesAreUnneeded(t *testing.T) {
	bundle := func(namespace, manager string) object.Change {
		return object.Change{
			Key:    object.Key{Kind: object.ConfigMap, Namespace: namespace, Name: Name},
			Object: &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{infra.ManagedByLabel: manager}}},
		}
	}
	gateways := &fakeGateways{}
	tracker := New("release", gateways)
	unused := bundle("unused", infra.FieldManager)
	tracker.Observe([]object.Change{bundle("release", infra.FieldManager), bundle("shop", infra.FieldManager), bundle("foreign", "helm"), unused})
	if got := tracker.Unneeded(); len(got) > 0 {
		t.Errorf("Unneeded before the initial sync = %v", got)
	}
	gateways.synced = true
	if got := tracker.Unneeded(); !slices.Equal(got, []string{"unused"}) {
		t.Errorf("Unneeded = %v, want [unused]", got)
	}
	tracker.Observe([]object.Change{{Key: unused.Key}})
	if got := tracker.Unneeded(); len(got) > 0 {
		t.Errorf("Unneeded after the deletion = %v", got)
	}
}
