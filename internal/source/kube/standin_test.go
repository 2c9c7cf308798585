package kube

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// Each edit follows a valid version, which must not stay in effect.
func TestAnInvalidAuthPolicyKeepsOnlyItsTargets(t *testing.T) {
	m := read(t, object.AuthPolicy)
	var generation int64
	set := func(t *testing.T, fields string) object.Change {
		t.Helper()
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(`{kind: AuthPolicy, metadata: {namespace: shop, name: a, creationTimestamp: "2020-01-01T00:00:00Z"},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], `+fields+`}}`), u); err != nil {
			t.Fatal(err)
		}
		generation++
		u.SetGeneration(generation)
		v, err := m.receive(u)
		if err != nil {
			t.Fatal(err)
		}
		return m.set(nil, v)[0]
	}
	for name, c := range map[string]struct{ fields, rejection string }{
		"a field of a newer CRD":  {`public: true, methods: [GET]`, "spec.methods"},
		"a field of a wrong type": {`clientIP: {allow: all}`, "spec.clientIP.allow"},
		"a rule of the CRD":       {`public: true, clientIP: {allow: ["::/0"]}`, "set either public"},
	} {
		t.Run(name, func(t *testing.T) {
			if valid := set(t, `public: true`); valid.Rejection != "" || !valid.Object.(*configv1.AuthPolicy).Spec.Public {
				t.Fatalf("the valid version became %+v", valid)
			}
			got := set(t, c.fields)
			p := got.Object.(*configv1.AuthPolicy)
			if !strings.Contains(got.Rejection, c.rejection) || p.Spec.Public || p.Spec.ClientIP != nil || len(p.Spec.TargetRefs) != 1 ||
				p.Generation != generation || p.CreationTimestamp.UTC().Year() != 2020 {
				t.Errorf("rejection %q, policy %+v", got.Rejection, p)
			}
		})
	}
}

func TestTheSourceDoesNotStartWithUnreadableAuthPolicies(t *testing.T) {
	k := read(t, object.AuthPolicy).kind
	for version, synced := range map[string]bool{"": true, "v1": true, "v2": false} {
		in := newBatcher(0, time.Now)
		w := newCRDWatcher(in, func(k kind) { in.listed(0, k.watchKey()) }, func(kind) {})
		w.kinds[k.crdName()] = []kind{k}
		var crds []any
		if version != "" {
			crds = append(crds, establishedCRD(k, version))
		}
		if err := w.Replace(crds, ""); err != nil {
			t.Fatal(err)
		}
		in.collect()
		if h := in.health(); h.Synced != synced {
			t.Errorf("with a CRD of version %q: health %+v", version, h)
		}
	}
}

func TestRoutesWaitForTheListOfAuthPolicies(t *testing.T) {
	k := read(t, object.AuthPolicy).kind
	in := newBatcher(0, time.Now)
	w := newCRDWatcher(in, func(kind) {}, func(kind) {})
	w.kinds[k.crdName()] = []kind{k}
	route := object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: "admin"}
	in.add(0, "httproutes", "1", []object.Change{{Key: route}})
	if err := w.Replace([]any{establishedCRD(k, "v1")}, ""); err != nil {
		t.Fatal(err)
	}
	if b := in.collect(); b != nil && (b.Synced || len(b.Changes) > 0) {
		t.Errorf("the batch before the list is %+v", b)
	}
	in.listed(0, k.watchKey())
	if b := in.collect(); b == nil || !b.Synced || !slices.ContainsFunc(b.Changes, func(c object.Change) bool { return c.Key == route }) {
		t.Errorf("the batch after the list is %+v", b)
	}
}
