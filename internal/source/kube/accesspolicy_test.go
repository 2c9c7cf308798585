package kube

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

func TestAnUndecodableAccessPolicyStillIsolates(t *testing.T) {
	for name, c := range map[string]struct {
		spec, problem string
		labels, rules int
	}{
		"valid":                      {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}]}]}`, "", 1, 1},
		"a field of a newer CRD":     {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}], methods: [GET]}]}`, "spec.allow[0].methods", 1, 0},
		"a port of a wrong type":     {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}], ports: [http]}]}`, "decode spec", 1, 0},
		"a selector of a wrong type": {`{podSelector: db, allow: [{from: [{namespace: web}]}]}`, "decode spec", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			u := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(`{kind: AccessPolicy, metadata: {name: db}, spec: `+c.spec+`}`), u); err != nil {
				t.Fatal(err)
			}
			o, rejection := accessPolicyDecoder{}.decode(u)
			p := o.(*configv1.AccessPolicy)
			if rejection != "" || !strings.Contains(p.DecodeError, c.problem) || (p.DecodeError == "") != (c.problem == "") ||
				len(p.Spec.PodSelector.MatchLabels) != c.labels || len(p.Spec.Allow) != c.rules {
				t.Errorf("rejection %q, error %q, spec %+v", rejection, p.DecodeError, p.Spec)
			}
		})
	}
}

func TestTheSourceDoesNotStartWithUnreadableAccessPolicies(t *testing.T) {
	k := read(t, object.AccessPolicy).kind
	for name, c := range map[string]struct {
		crds                []any
		synced, unavailable bool
	}{
		"the CRD is installed":           {[]any{establishedCRD(k, "v1")}, true, false},
		"the CRD is missing":             {nil, true, true},
		"the CRD serves another version": {[]any{establishedCRD(k, "v2")}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			in := newBatcher(0, time.Now)
			w := newCRDWatcher(in, func(k kind) { in.listed(0, k.watchKey()) }, func(kind) {})
			w.kinds[k.crdName()] = []kind{k}
			if err := w.Replace(c.crds, ""); err != nil {
				t.Fatal(err)
			}
			in.collect()
			if h := in.health(); h.Synced != c.synced || (len(h.Faults) == 0) != c.synced || w.published.NoAccessPolicies != c.unavailable {
				t.Errorf("health %+v, policies unavailable: %t", h, w.published.NoAccessPolicies)
			}
		})
	}
}
