package analyze_test

import (
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestHostnamesOfEgressPolicies(t *testing.T) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {hostAliases: [{ip: 192.0.2.1, hostnames: [pinned.test]}], containers: [{name: a, image: a}]}}\n---\n"
	for rule, want := range map[string]string{
		"hostnames: ['*.a.test'], ports: [443, 3306, 5432]":            "AET3240 spec.allow[0].ports[1]; AET3240 spec.allow[0].ports[2]",
		"hostnames: ['*.a.test'], ports: [3306, 5432], match: Address": "",
		"hostnames: [a.test], ports: [3306]":                           "",
		"hostnames: [pinned.test]":                                     "AET3241 spec.allow",
		"hostnames: [pinned.test], cidrs: [192.0.2.0/24]":              "",
	} {
		policy := "{apiVersion: config.aether.io/v1, kind: EgressPolicy, metadata: {name: a, namespace: shop}, spec: {podSelector: {}, allow: [{" + rule + "}]}}"
		var got []string
		for _, f := range run(t, config(code.Anywhere), pod+policy) {
			if f.Severity != code.Info {
				got = append(got, string(f.Code)+" "+f.Path)
			}
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: got %q, want %q", rule, got, want)
		}
	}
}
