package kube

import (
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
)

// addedKind returns a route kind that earlier releases did not watch.
func addedKind() kind {
	d, _ := routing.Describe(object.HTTPRoute)
	d.Kind, d.Resource = "ExampleRoute", object.GatewayResource("exampleroutes")
	d.Optional = true
	return newKind(d, types.NamespacedName{}, nil)
}

func establishedCRD(k kind, version string) *apiextensionsv1.CustomResourceDefinition {
	def := &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: k.crdName()}}
	def.Spec.Versions = []apiextensionsv1.CustomResourceDefinitionVersion{{Name: version, Served: true}}
	def.Status.Conditions = []apiextensionsv1.CustomResourceDefinitionCondition{{Type: apiextensionsv1.Established, Status: apiextensionsv1.ConditionTrue}}
	return def
}

func TestUnavailableCRDIsAFaultOnlyIfRequiredOrInUse(t *testing.T) {
	added, required := addedKind(), read(t, object.HTTPRoute).kind
	policy := read(t, object.BackendTLSPolicy).kind
	for name, c := range map[string]struct {
		kind     kind
		lists    [][]any         // successive lists of CRDs
		severity source.Severity // empty if no problem is expected
		faults   int
	}{
		"required CRD is missing":           {required, [][]any{nil}, source.Refused, 1},
		"policy CRD is missing":             {policy, [][]any{nil}, source.Ignored, 0},
		"policy CRD is old but readable":    {policy, [][]any{{establishedCRD(policy, "v1alpha3")}}, "", 0},
		"policy CRD is too old":             {policy, [][]any{{establishedCRD(policy, "v1alpha2")}}, source.Refused, 1},
		"optional CRD is missing":           {added, [][]any{nil}, source.Ignored, 0},
		"optional CRD is too old":           {added, [][]any{{establishedCRD(added, "v1alpha2")}}, source.Ignored, 0},
		"optional CRD is installed later":   {added, [][]any{nil, {establishedCRD(added, "v1")}}, "", 0},
		"optional CRD is deleted after use": {added, [][]any{{establishedCRD(added, "v1")}, nil}, source.Refused, 1},
	} {
		t.Run(name, func(t *testing.T) {
			in := newBatcher(0, time.Now)
			w := newCRDWatcher(in, func(k kind) { in.listed(0, k.watchKey()) }, func(kind) {})
			w.kinds[c.kind.crdName()] = []kind{c.kind}
			for _, list := range c.lists {
				if err := w.Replace(list, ""); err != nil {
					t.Fatal(err)
				}
			}
			b := in.collect()
			if b == nil || !b.Synced || len(b.Problems) > 1 {
				t.Fatalf("batch = %+v, want a synced batch with at most one problem", b)
			}
			var severity source.Severity
			if len(b.Problems) == 1 {
				severity = b.Problems[0].Severity
			}
			if faults := in.health().Faults; severity != c.severity || len(faults) != c.faults {
				t.Errorf("severity %q and faults %v, want %q and %d faults", severity, faults, c.severity, c.faults)
			}
		})
	}
}

// During a rolling upgrade, proxies move between replicas that do and do not watch the added kind.
func TestAddedKindDoesNotAffectWatermarkOrder(t *testing.T) {
	r := read(t, object.HTTPRoute)
	for _, m := range []*mirror{r.mirror, newMirror(addedKind(), r.mirror.batcher, nil, &lastGood{})} {
		if err := m.Replace(nil, "7"); err != nil {
			t.Fatal(err)
		}
	}
	upgraded := r.collect().Mark
	if len(upgraded.Positions) != 2 {
		t.Fatalf("positions = %v, want one per kind", upgraded.Positions)
	}
	previous := resource.Watermark{Epoch: 1, Positions: map[string]uint64{"httproutes.gateway.networking.k8s.io": 7}}
	if upgraded.Behind(previous) || previous.Behind(upgraded) {
		t.Errorf("watermarks %v and %v must be interchangeable", upgraded, previous)
	}
	previous.Positions["httproutes.gateway.networking.k8s.io"]++
	if !upgraded.Behind(previous) {
		t.Errorf("watermark %v is not behind %v; the position key has changed", upgraded, previous)
	}
}

func TestRouteAndPolicyStatusUpdatesEmitNoChange(t *testing.T) {
	for _, d := range routing.Kinds() {
		updated := d.New()
		switch {
		case d.IsRoute():
			d.RouteStatus(updated).Parents = []gatewayv1.RouteParentStatus{{ControllerName: "example.com/a"}}
		case d.IsPolicy():
			d.PolicyStatus(updated).Ancestors = []gatewayv1.PolicyAncestorStatus{{ControllerName: "example.com/a"}}
		default:
			continue
		}
		r := read(t, d.Kind)
		wire := func(o object.Object) object.Object { // as the client decodes it
			if r.kind.Decoder == nil {
				return o
			}
			fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
			if err != nil {
				t.Fatal(err)
			}
			return &unstructured.Unstructured{Object: fields}
		}
		if err := r.Add(wire(d.New())); err != nil || len(r.changes(t)) != 1 {
			t.Fatalf("%s was not added: %v", d.Kind, err)
		}
		if err := r.Update(wire(updated)); err != nil {
			t.Fatal(err)
		}
		if got := r.changes(t); len(got) != 0 {
			t.Errorf("a status update of a %s emitted %+v", d.Kind, got)
		}
	}
}
