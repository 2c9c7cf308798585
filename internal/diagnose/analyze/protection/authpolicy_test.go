package protection_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/protection"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

const routedManifests = `---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: users}, stringData: {auth: "ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="}}
---
{apiVersion: v1, kind: Secret, metadata: {name: keys}, stringData: {ann: 0123456789abcdef0123456789abcdef}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web},
  spec: {gatewayClassName: aether, allowedListeners: {namespaces: {from: Same}}, listeners: [{name: http, protocol: HTTP, port: 80}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: ListenerSet, metadata: {name: web},
  spec: {parentRef: {name: web}, listeners: [{name: http, protocol: HTTP, port: 8080}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: web},
  spec: {parentRefs: [{kind: %s, name: web}], rules: [{name: main, backendRefs: [{name: web, port: 80}]}]}}
`

func randomPolicy(r *rand.Rand, number int) string {
	pick := func(options ...string) string { return options[r.IntN(len(options))] }
	kinds := []string{"Gateway", "ListenerSet", "HTTPRoute"}
	sections := []string{"http", "http", "main"}
	var targets string
	for _, i := range r.Perm(len(kinds))[:1+r.IntN(2)] {
		targets += fmt.Sprintf("{group: gateway.networking.k8s.io, kind: %s, name: web%s}, ", kinds[i], pick("", ", sectionName: "+sections[i]))
	}
	spec := pick("", "clientIP: {allow: [192.0.2.0/24]}, ") + pick("", "external: {protocol: HTTP, backendRef: {name: web, port: 80}}, ") +
		pick("", "basic: {secretRef: {name: users}}, ", "apiKey: {secretRef: {name: keys}}, ")
	if spec == "" {
		spec = "public: true"
	} else {
		spec += pick("", "merge: true", "merge: true", "binding: true", "binding: true, merge: true")
	}
	return fmt.Sprintf("---\n{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: p%d, creationTimestamp: '2026-01-0%dT00:00:00Z'}, spec: {targetRefs: [%s], %s}}\n",
		number, 1+r.IntN(3), targets, spec)
}

// checks holds the name of a policy and of a setting for each check of a rule.
type checks map[string]bool

func (c checks) add(p *configv1.AuthPolicy, omitted []string) {
	for name, has := range map[string]bool{"clientIP": p.Spec.ClientIP != nil, "external": p.Spec.External != nil, "basic": p.Spec.Basic != nil, "apiKey": p.Spec.APIKey != nil} {
		if has && !slices.Contains(omitted, name) {
			c[p.Name+"."+name] = true
		}
	}
}

func checksInGraph(t *testing.T, x *analyze.Translation, port key.Port) (found checks, denies bool) {
	t.Helper()
	found = checks{}
	x.Graph.Inspect(func(v routing.View) {
		entries := v.Lookup(key.NewTable(port, key.Name{}, "", false), "shop.example").Entries
		if len(entries) == 0 {
			t.Fatalf("the route is not served: %v", x.Findings)
		}
		for _, p := range entries[0].Route.Policies {
			denies = denies || p.Denies
			found.add(x.Objects[p.Policy].(*configv1.AuthPolicy), p.Omitted)
		}
	})
	return found, denies
}

func TestAuthPolicyPrecedenceMatchesTheRoutingGraph(t *testing.T) {
	web := key.Name{Namespace: "default", Name: "web"}
	for parent, port := range map[object.Kind]uint32{object.Gateway: 80, object.ListenerSet: 8080} {
		routed := migratetest.Load(t, fmt.Sprintf(routedManifests, parent))
		r := rand.New(rand.NewPCG(1, uint64(port)))
		compared := 0
		for range 200 {
			var policies string
			for number := range 2 + r.IntN(3) {
				policies += randomPolicy(r, number)
			}
			x := must.Get(analyze.Translate(migratetest.Config(t).Analysis, slices.Concat(routed, migratetest.Load(t, policies))))(t)
			for k, d := range x.Documents {
				if len(d.Problems) > 0 {
					t.Fatalf("%s is invalid: %v\n%s", k, d.Problems, policies)
				}
			}
			want, denies := checksInGraph(t, x, key.Port{Gateway: web, Port: port})
			if denies { // Binding policies can add up to more checks than a proxy can run.
				continue
			}
			compared++
			got := checks{}
			in := protection.Input{Objects: x.Objects, Served: map[object.Key]bool{web.Object(parent): true}}
			for _, p := range protection.Enforced(in, web.Object(object.HTTPRoute)) {
				got.add(p, nil)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("on a %s (-graph +protection):\n%s\n%s", parent, diff, policies)
			}
		}
		if compared < 150 {
			t.Errorf("on a %s, only %d sets of policies were usable", parent, compared)
		}
	}
}
