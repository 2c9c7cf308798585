package kube

import (
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

func TestReferencedSecretsHaveAQuotaPerNamespace(t *testing.T) {
	const count, fitting = 70, 63 // of 1 MiB each, plus their overhead
	r, content := read(t, object.Secret), make([]byte, 1<<20)
	secret := func(namespace string, i int) *corev1.Secret {
		return &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: strconv.Itoa(i), ResourceVersion: "1"},
			Data:       map[string][]byte{corev1.TLSPrivateKeyKey: content},
		}
	}
	var list []any
	for namespace, n := range map[string]int{"shop": count, "blog": 10} {
		settings := &gatewayv1.ListenerTLSConfig{}
		for i := range n {
			settings.CertificateRefs = append(settings.CertificateRefs, gatewayv1.SecretObjectReference{Name: gatewayv1.ObjectName(strconv.Itoa(i))})
			list = append(list, secret(namespace, i))
		}
		r.add(0, "gateways", "1", []object.Change{{
			Key:    object.Key{Kind: object.Gateway, Namespace: namespace, Name: "web"},
			Object: &gatewayv1.Gateway{ObjectMeta: metav1.ObjectMeta{Namespace: namespace}, Spec: gatewayv1.GatewaySpec{Listeners: []gatewayv1.Listener{{TLS: settings}}}},
		}})
	}
	if err := r.Replace(list, "1"); err != nil {
		t.Fatal(err)
	}
	held, rejected := map[string]int{}, 0
	for _, c := range r.changes(t) {
		switch {
		case c.Key.Kind != object.Secret:
		case c.Object != nil:
			held[c.Key.Namespace]++
		case strings.Contains(c.Rejection, "namespace shop exceed the limit of 64 MiB"):
			rejected++
		}
	}
	if held["shop"] != fitting || held["blog"] != 10 || rejected != count-fitting {
		t.Fatalf("%v Secrets are held, and %d are rejected with a reason", held, rejected)
	}

	// An update of the same size still fits, and a deletion makes room for exactly one more.
	renewed := secret("shop", 1)
	renewed.Labels, renewed.ResourceVersion = map[string]string{"renewed": "true"}, "2"
	if err := r.Update(renewed); err != nil {
		t.Fatal(err)
	}
	if got := r.changes(t); len(got) != 1 || got[0].Rejection != "" {
		t.Fatalf("the update of a held Secret caused %d changes, or was rejected", len(got))
	}
	if err := r.Delete(secret("shop", 0)); err != nil {
		t.Fatal(err)
	}
	next := object.Key{Kind: object.Secret, Namespace: "shop", Name: strconv.Itoa(count - 1)}
	if !r.retention.stillWanted(next, 1) {
		t.Fatal("a rejected Secret is not fetched although it fits")
	}
	r.fetched(next, 1, r.mustReceive(t, secret("shop", count-1)))
	if got := r.changes(t); len(got) != 2 || got[1].Key != next || got[1].Object == nil || got[1].Rejection != "" {
		t.Errorf("got %d changes, want the deletion and the admitted Secret; still wanted: %v", len(got), r.retention.wanted())
	}
}
