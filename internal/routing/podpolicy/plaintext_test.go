package podpolicy_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/must"
)

func sumOfSpecs(t *testing.T, specs ...string) podpolicy.Access {
	t.Helper()
	var policies []podpolicy.Policy
	for i, spec := range specs {
		var o configv1.AccessPolicy
		must.NoError(t, yaml.UnmarshalStrict(fmt.Appendf(nil, "{metadata: {name: p%d}, spec: {%s}}", i, spec), &o))
		policies = append(policies, podpolicy.Compile(&o, "", "example.org"))
	}
	return podpolicy.SumAccess(policies, "", "example.org")
}

func TestPlaintextPortsAcrossPolicies(t *testing.T) {
	const (
		open    = "plaintextPorts: [{port: 81}]"
		limited = "plaintextPorts: [{port: 81, cidrs: [10.1.2.3/8]}]"
		allow   = "rules: [{action: Allow, from: [{namespace: web}]}]"
		deny    = "rules: [{action: Deny, from: [{namespace: a}]}]"
		request = "rules: [{action: Allow, from: [{namespace: web}], ports: [81], http: [{paths: [/a]}]}]"
		audit   = "mode: Audit, "
	)
	for name, c := range map[string]struct {
		specs []string
		want  string
	}{
		"only ports":              {[]string{open}, "plaintext meshed other-port"},
		"isolated pod":            {[]string{open, allow}, "plaintext meshed"},
		"CIDRs":                   {[]string{limited, allow}, "plaintext"},
		"other CIDRs":             {[]string{"plaintextPorts: [{port: 81, cidrs: ['::/0']}]", allow}, ""},
		"invalid CIDR":            {[]string{"plaintextPorts: [{port: 81, cidrs: [010.0.0.0/8]}]"}, ""},
		"audited entry":           {[]string{audit + open, allow}, "audit"},
		"audited neighbor":        {[]string{open, audit + allow}, "plaintext audit meshed other-port"},
		"audited successor":       {[]string{open + ", " + allow, audit + allow}, "plaintext meshed"},
		"audited request rule":    {[]string{open, audit + request}, "plaintext meshed other-port"},
		"request rule":            {[]string{limited, request}, "closed"},
		"denied caller":           {[]string{open, deny}, "closed"},
		"denied caller and CIDRs": {[]string{limited, deny}, "plaintext bypassed"},
		"denied port":             {[]string{limited, "rules: [{action: Deny, ports: [81]}]"}, "other-port closed"},
		"other denied port":       {[]string{open, "rules: [{action: Deny, ports: [80]}]"}, "plaintext meshed"},
		"invalid neighbor":        {[]string{open, "podSelector: {matchLabels: {'-': a}}"}, "closed"},
	} {
		var got []string
		note := func(fact string, holds bool) {
			if holds {
				got = append(got, fact)
			}
		}
		sum, source := sumOfSpecs(t, c.specs...), netip.MustParseAddr("10.0.0.1")
		allows := func(port uint32) bool {
			allowed, _ := sum.Rules.Decide(mesh.Call{Identity: "spiffe://example.org/ns/a/sa/b", Port: port})
			return allowed
		}
		note("plaintext", sum.Plaintext.Allows(source, 81))
		note("audit", sum.PlaintextAudit.Allows(source, 81))
		note("meshed", allows(81))
		note("other-port", allows(80))
		for _, e := range sum.PlaintextOf("p0") {
			note("closed", e.Closed != "")
			note("bypassed", e.Bypassed != "")
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPlaintextPortsBeyondTheLimitStayClosed(t *testing.T) {
	var specs []string
	for i := range mesh.MaxPlaintext + 1 {
		specs = append(specs, fmt.Sprintf("plaintextPorts: [{port: %d}]", i+1))
	}
	sum := sumOfSpecs(t, specs...)
	last := sum.PlaintextOf(fmt.Sprint("p", mesh.MaxPlaintext))[0]
	if len(sum.Plaintext) != mesh.MaxPlaintext || last.Closed == "" {
		t.Errorf("got %d grants and the last entry %+v, want the limit and a closed entry", len(sum.Plaintext), last)
	}
}
