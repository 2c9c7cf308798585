package kube

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

func TestIngressChangesWithItsAnnotationsButNotItsStatus(t *testing.T) {
	r := read(t, object.Ingress)
	version := func(at, auth, address string) *networkingv1.Ingress {
		o := &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "b", Generation: 1, ResourceVersion: at, Annotations: map[string]string{"auth": auth}}}
		o.Status.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: address}}
		return o
	}
	must.NoError(t, r.Replace([]any{version("1", "none", "192.0.2.1")}, "1"))
	r.collect()
	must.NoError(t, r.Update(version("2", "none", "192.0.2.2")))
	if changes := r.collect().Changes; len(changes) != 0 {
		t.Errorf("a new status caused %+v", changes)
	}
	must.NoError(t, r.Update(version("3", "basic", "192.0.2.2")))
	if changes := r.collect().Changes; len(changes) != 1 || changes[0].Object.GetAnnotations()["auth"] != "basic" {
		t.Errorf("a new annotation caused %+v", changes)
	}
}

func TestSecretKeepsPasswordHashesAndRevocationLists(t *testing.T) {
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "users"}, Data: map[string][]byte{
		"ann": []byte("$apr1$salt$hash\n"), "bob": []byte("$2y$05$hash"), "cy": []byte("{SHA}aGFzaA=="), "ca.crl": []byte("list"),
		"password": []byte("$ecret"), "script": []byte("$1$ and more"),
	}}
	trimSecret(types.NamespacedName{})(s)
	if diff := cmp.Diff([]string{"ann", "bob", "ca.crl", "cy"}, slices.Sorted(maps.Keys(s.Data))); diff != "" {
		t.Errorf("entries (-want +got):\n%s", diff)
	}
}
