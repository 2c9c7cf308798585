package file

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

const staffPolicy = `apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: staff # not the name: other
  namespace: shop
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin
  - sectionName: https
    name: web
    kind: Gateway
    group: gateway.networking.k8s.io
  basic:
    secretRef:
      name: users
`

var staff = object.Key{Kind: object.AuthPolicy, Namespace: "shop", Name: "staff"}

// wantStaffClosed checks that a stand-in with all targets of staffPolicy is in effect.
func (r *rig) wantStaffClosed() {
	r.Helper()
	r.problems("; requests to the targets of AuthPolicy/shop/staff fail")
	spec := r.object(staff.String()).(*configv1.AuthPolicy).Spec
	var targets []string
	for _, t := range spec.TargetRefs {
		targets = append(targets, string(t.Kind)+"/"+string(t.Name))
		if t.SectionName != nil {
			targets[len(targets)-1] += "/" + string(*t.SectionName)
		}
	}
	slices.Sort(targets)
	if diff := cmp.Diff([]string{"Gateway/web/https", "HTTPRoute/admin"}, targets); diff != "" {
		r.Errorf("targets (-want +got):\n%s", diff)
	}
	if spec.Basic != nil || !strings.Contains(r.refused[staff], "has a syntax error in document") {
		r.Errorf("the policy is %+v, and its rejection is %q", spec, r.refused[staff])
	}
}

func TestNewPolicyWithASyntaxErrorClosesItsTargets(t *testing.T) {
	edit := func(from, to string) string { return strings.Replace(staffPolicy, from, to, 1) }
	for name, text := range map[string]string{
		"wrong indentation":          edit("    name: admin", "   name: admin"),
		"a tab":                      edit("  namespace", "\tnamespace"),
		"a missing colon":            edit("name: admin", "name admin"),
		"an open quote":              edit("name: admin", `name: "admin`),
		"a duplicate field":          staffPolicy + "  basic: {}\n",
		"a missing document marker":  route("admin", "a.test") + staffPolicy + configMap("a", "1"),
		"an error in a later object": staffPolicy + "---\n" + broken,
		"JSON": `{"apiVersion": "config.aether.io/v1", "kind": "AuthPolicy", "metadata": {"name": "staff", "namespace": "shop"}
  "spec": {"targetRefs": [{"kind": "HTTPRoute", "name": "admin"}, {"sectionName": "https", "kind": "Gateway", "name": "web"}]`,
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.write("policy.yaml", text)
			r.start().wantStaffClosed()
		})
	}
}

func TestSyntaxErrorClosesOnlyMalformedOrChangedPolicies(t *testing.T) {
	r := newRig(t)
	r.write("all.yaml", staffPolicy, configMap("a", "1"))
	r.start()
	intact := func() {
		t.Helper()
		if r.object(staff.String()).(*configv1.AuthPolicy).Spec.Basic == nil || r.refused[staff] != "" {
			t.Errorf("the policy is not in effect: %q", r.refused[staff])
		}
	}
	r.write("all.yaml", staffPolicy, broken)
	r.problems("previous content stays in effect (objects: 2)")
	intact()
	r.restart()
	intact()

	for _, text := range []string{strings.Replace(staffPolicy, "users", "admins", 1), strings.Replace(staffPolicy, "targetRefs:", "[", 1)} {
		r.write("all.yaml", staffPolicy, configMap("a", "1"))
		r.problems()
		intact()
		r.write("all.yaml", text, broken)
		r.wantStaffClosed()
		r.wantValue("a", "1")
	}
	r.restart().wantStaffClosed()
}

func TestMalformedPolicyWithoutTargetsIsReported(t *testing.T) {
	r := newRig(t)
	r.write("a.yaml", strings.Replace(staffPolicy, "targetRefs:", "[", 1))
	r.write("b.yaml", strings.Replace(staffPolicy, "config.aether.io", "example.com", 1)+"[")
	r.start().problems("the name or targets of one AuthPolicy cannot be read, so that policy protects nothing", "b.yaml")
	r.want()
}

func TestPolicyAndRouteOfOneReloadArriveTogether(t *testing.T) {
	r := newRig(t)
	together := func() {
		t.Helper()
		admin := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "admin"}
		r.until("the route arrives", func() bool { return r.objects[admin] != nil })
		r.object(staff.String())
	}
	r.start().write("all.yaml", route("admin", "a.test"), staffPolicy)
	together()
	r.remove("all.yaml")
	r.want()

	r.write(".next/a.yaml", route("admin", "a.test"))
	r.write(".next/z.yaml", staffPolicy)
	must.NoError(r, os.Rename(r.path(".next"), r.path("shop")))
	together()
	r.restart()
	together()
}

func TestPolicyWithAPathInItsKeyGetsNoStandIn(t *testing.T) {
	r := newRig(t)
	r.write("a.yaml", strings.Replace(staffPolicy, "namespace: shop", "namespace: ../shop", 1))
	r.write("b.yaml", strings.Replace(staffPolicy, "name: staff", "name: ../staff", 1))
	r.start()
	if keys := r.keys(); len(keys) > 0 || len(r.last.Problems) == 0 {
		t.Errorf("objects %v, problems %v; want only problems", keys, r.last.Problems)
	}
}
