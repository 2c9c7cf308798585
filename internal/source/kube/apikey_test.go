package kube

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

func TestAPIKeysAreHeldOnlyWhenReferenced(t *testing.T) {
	k := object.Key{Kind: object.Secret, Namespace: "shop", Name: "keys"}
	version := func(v string) *corev1.Secret {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "keys", ResourceVersion: v}, Data: map[string][]byte{"ann": []byte(v)}}
	}
	policy := object.Change{Key: object.Key{Kind: object.AuthPolicy, Namespace: "shop", Name: "api"}, Object: &configv1.AuthPolicy{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop"},
		Spec:       configv1.AuthPolicySpec{APIKey: &configv1.APIKeyAuth{SecretRef: configv1.AuthObjectReference{Name: "keys"}}},
	}}
	r := read(t, object.Secret)
	expect := func(step, key string, complete bool) {
		t.Helper()
		if got := string(r.objects[k].(*corev1.Secret).Data["ann"]); got != key || r.retention.complete() != complete {
			t.Fatalf("%s: the key is %q, and %v is wanted", step, got, r.retention.wanted())
		}
	}
	must.NoError(t, r.Replace([]any{version("1")}, "1"))
	expect("unreferenced", "", true)
	r.add(0, "authpolicies", "2", []object.Change{policy})
	expect("referenced", "", false)
	r.fetched(k, 1, r.mustReceive(t, version("1")))
	expect("fetched", "1", true)
	must.NoError(t, r.Update(version("3")))
	expect("rotated", "3", true)
	r.add(0, "authpolicies", "4", []object.Change{{Key: policy.Key}})
	must.NoError(t, r.Update(version("5")))
	expect("released", "", true)

	r.kind.Trim = trimSecret(types.NamespacedName{Namespace: "shop", Name: "keys"})
	r.add(0, "authpolicies", "6", []object.Change{policy})
	must.NoError(t, r.Update(version("7")))
	expect("withheld", "", true)
}

func TestPinnedSecretKeepsItsEntries(t *testing.T) {
	k := object.Key{Kind: object.Secret, Namespace: "shop", Name: "valkey"}
	r := read(t, object.Secret)
	r.retention.pinned = func(other object.Key) bool { return other == k }
	meta := metav1.ObjectMeta{Namespace: k.Namespace, Name: k.Name, ResourceVersion: "1"}
	must.NoError(t, r.Replace([]any{&corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{"password": []byte("secret")}}}, "1"))
	if got := r.objects[k].(*corev1.Secret).Data; len(got) != 1 {
		t.Errorf("got the entries %q", got)
	}
}
