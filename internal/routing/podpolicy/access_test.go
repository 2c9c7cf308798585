package podpolicy

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

const caller = "spiffe://test/ns/a/sa/b"

// accessOf returns the access of a pod with one valid policy.
func accessOf(t *testing.T, spec string) Access {
	t.Helper()
	o := &configv1.AccessPolicy{}
	must.NoError(t, yaml.UnmarshalStrict([]byte("{metadata: {name: p, namespace: shop}, spec: {"+spec+"}}"), o))
	p := Compile(o, "", "test")
	if p.Problem != "" {
		t.Fatal(p.Problem)
	}
	return SumAccess([]Policy{p}, "", "test")
}

// Servers offer the methods of a gRPC service over gRPC-Web and Connect too, and Connect accepts GET.
func TestGRPCRulesCoverOtherProtocolsOnlyToDeny(t *testing.T) {
	deny := accessOf(t, `rules: [{action: Deny, ports: [80], grpc: [{service: shop.Admin}]}]`).Rules
	allow := accessOf(t, `rules: [{action: Allow, from: [{namespace: a}], ports: [80], grpc: [{service: shop.Admin}]}]`).Rules
	for request, want := range map[string]struct{ denied, allowed bool }{
		"POST /shop.Admin/Delete":       {true, true},
		"GET /shop.Admin/Delete":        {true, false},
		"POST /shop.Admin/Delete/":      {true, false},
		"POST /shop.Admin/Delete/extra": {true, false},
		"POST /shop.AdminView/List":     {false, false},
	} {
		call := mesh.Call{Identity: caller, Port: 80}
		call.Method, call.Path, _ = strings.Cut(request, " ")
		if passes, _ := deny.Decide(call); passes == want.denied {
			t.Errorf("%s passes the Deny rule: %t", request, passes)
		}
		if passes, _ := allow.Decide(call); passes != want.allowed {
			t.Errorf("%s passes the Allow rule: %t", request, passes)
		}
	}
}

func TestARuleForOneIssuerRequiresIt(t *testing.T) {
	rules := accessOf(t, `jwt: {providers: [{issuer: "https://staff.test"}, {issuer: "https://guests.test"}]},
  rules: [{action: Allow, from: [{namespace: a}], ports: [80], jwt: {issuers: ["https://staff.test"]}}]`).Rules
	var got auth.TokenCondition
	must.NoError(t, json.Unmarshal([]byte(rules.Allow[0].Check.Spec), &got))
	want := auth.TokenCondition{With: &auth.TokenMatch{Required: []auth.RequiredClaim{{Path: []string{"iss"}, Values: []string{"https://staff.test"}}}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the rule's condition (-want +got):\n%s", diff)
	}
}

func TestAnOpenRequestEndsWhenItsCheckChanges(t *testing.T) {
	policy := func(issuer, more string) *mesh.Rules {
		return accessOf(t, `jwt: {providers: [{issuer: "`+issuer+`"}]}, rules: [{action: Allow, from: [{namespace: a}], ports: [80], jwt: {}}`+more+`]`).Rules
	}
	before := policy("https://old.test", "")
	for name, c := range map[string]struct {
		after *mesh.Rules
		stays bool
	}{
		"no change":                      {policy("https://old.test", ""), true},
		"another issuer":                 {policy("https://new.test", ""), false},
		"the caller needs no token":      {policy("https://new.test", `, {action: Allow, from: [{namespace: a}], ports: [80]}`), true},
		"another caller needs no token":  {policy("https://new.test", `, {action: Allow, from: [{namespace: b}], ports: [80]}`), false},
		"another port requires no token": {policy("https://new.test", `, {action: Allow, from: [{namespace: a}], ports: [81]}`), false},
	} {
		if got := c.after.StillAllows(mesh.Call{Identity: caller, Port: 80, Method: "GET", Path: "/"}, before); got != c.stays {
			t.Errorf("%s: the request stays open: %t", name, got)
		}
	}
}

func TestTooManyExclusionsAdmitNoExcludedCaller(t *testing.T) {
	var ports, rules []string
	for i := range 16 {
		ports = append(ports, fmt.Sprint(1000+i))
	}
	for i := range 32 {
		rules = append(rules, fmt.Sprintf(`{action: Allow, from: [{namespace: n%d}], notFrom: [{namespace: n%[1]d, serviceAccount: excluded}], ports: [%s]}`, i, strings.Join(ports, ",")))
	}
	a := accessOf(t, "rules: ["+strings.Join(rules, ",")+"]")
	if !a.TooManyRules || a.Rules.Size() > mesh.MaxRuleSize {
		t.Errorf("the size is %d, and TooManyRules is %t", a.Rules.Size(), a.TooManyRules)
	}
	for i := range rules {
		if allowed, _ := a.Rules.Decide(mesh.Call{Identity: fmt.Sprintf("spiffe://test/ns/n%d/sa/excluded", i), Port: 1000}); allowed {
			t.Errorf("the excluded caller of rule %d is allowed", i)
		}
	}
}
