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

func TestAnUndecodableAccessPolicyStillIsolates(t *testing.T) {
	for name, c := range map[string]struct {
		spec, problem string
		labels, rules int
		deniesAll     bool
	}{
		"valid":                      {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}]}]}`, "", 1, 1, false},
		"a field of a newer CRD":     {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}], methods: [GET]}]}`, "spec.allow[0].methods", 1, 0, false},
		"a port of a wrong type":     {`{podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}], ports: [http]}]}`, "spec.allow[0].ports[0]", 1, 0, false},
		"a selector of a wrong type": {`{podSelector: db, allow: [{from: [{namespace: web}]}]}`, "spec.podSelector", 0, 0, false},
		"an invalid rule":            {`{podSelector: {matchLabels: {app: db}}, mode: Audit, rules: [{action: deny}]}`, "spec.rules[0].action", 1, 0, true},
		"an unknown list of rules":   {`{podSelector: {}, allow: [{from: [{namespace: web}]}], deny: [{}]}`, "spec.deny", 0, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			u := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(`{kind: AccessPolicy, metadata: {name: db, namespace: shop}, spec: `+c.spec+`}`), u); err != nil {
				t.Fatal(err)
			}
			o, rejection := read(t, object.AccessPolicy).kind.Decoder.decode(u)
			p := o.(*configv1.AccessPolicy)
			if !strings.Contains(rejection, c.problem) || (rejection == "") != (c.problem == "") ||
				len(p.Spec.PodSelector.MatchLabels) != c.labels || len(p.Spec.Allow) != c.rules ||
				p.Spec.Mode != "" || (len(p.Spec.Rules) == 1 && p.Spec.Rules[0].Action == configv1.AccessDeny) != c.deniesAll {
				t.Errorf("rejection %q, spec %+v", rejection, p.Spec)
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
			if h := in.health(); h.Synced != c.synced || (len(h.Faults) == 0) != c.synced || slices.Contains(w.published.Unavailable, object.AccessPolicy) != c.unavailable {
				t.Errorf("health %+v, policies unavailable: %v", h, w.published.Unavailable)
			}
		})
	}
}
