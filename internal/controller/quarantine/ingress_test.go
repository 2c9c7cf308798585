package quarantine_test

import (
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/controller/quarantine/store"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/must"
)

func TestIngressIsQuarantinedAndReleasedByItsAnnotations(t *testing.T) {
	version := func(at string) object.Object {
		return &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", Generation: 1, ResourceVersion: at, Annotations: map[string]string{"a": at}}}
	}
	k := object.Key{Kind: object.Ingress, Namespace: "shop", Name: "web"}
	good, rejected := version("9"), version("20")
	b := quarantine.New(func(object.Key) object.Object { return rejected })
	shared := &resource.Resource{Name: resource.Name{TypeURL: "t", Name: "shared"}, Origin: []object.Key{key(0), k}}
	b.Rebuilt([]*resource.Resource{shared}, b.Changed(map[object.Key]quarantine.Edit{k: {Before: good, After: rejected}}))
	b.NoteRejected(shared)
	probe := func(resource.Name) (quarantine.Answer, string) {
		_, held, _ := b.Probe()
		if _, replaced := held[k]; replaced {
			return quarantine.Accepted, ""
		}
		return quarantine.Rejected, "no"
	}
	for changed := true; changed; {
		changed = b.Step(func(resource.Name) (quarantine.Answer, string) { return quarantine.Rejected, "no" }, probe)
	}
	stored := must.Get(store.Unmarshal(must.Get(store.Marshal(b.Entries()))(t), "memory"))(t)
	entry := stored[k]
	if len(stored) != 1 || entry.Fallback == nil || entry.Fallback.GetAnnotations()["a"] != "9" {
		t.Fatalf("entries %+v, want the Ingress with its earlier annotations", stored)
	}
	entry.Fallback = version("10")
	if !b.Adopt(map[object.Key]quarantine.Entry{k: entry}) || b.Adopt(stored) {
		t.Error("replicas do not agree on the newer of two fallbacks with one generation")
	}
	if b.Changed(map[object.Key]quarantine.Edit{k: {Before: rejected, After: version("21")}}); len(b.Entries()) != 0 {
		t.Error("new annotations do not release the Ingress")
	}
}
