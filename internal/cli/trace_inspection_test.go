package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestInspectionsInTraceAndAnalyze(t *testing.T) {
	policy := func(target, fields string) string {
		return fmt.Sprintf("{apiVersion: config.aether.io/v1, kind: InspectionPolicy, metadata: {name: %s}, spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: %s, name: a}], %s}}\n---\n",
			strings.ToLower(target), target, fields)
	}
	own := func(fields string) string { return policy("HTTPRoute", fields) }
	const (
		web       = "trace http://a.test/"
		enforce   = "firewall: {mode: Enforce}"
		processor = "processor: {backendRef: {name: a, port: 80}}"
		external  = "{apiVersion: v1, kind: Service, metadata: {name: far}, spec: {type: ExternalName, externalName: far.example.com, ports: [{port: 80}]}}"
		other     = "{apiVersion: v1, kind: Service, metadata: {name: a, namespace: b}, spec: {ports: [{port: 80}]}}"
		old       = `{apiVersion: gateway.envoyproxy.io/v1alpha1, kind: EnvoyExtensionPolicy, metadata: {name: old},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: a}], extProc: [{}]}}`
	)
	converted := strings.Replace(policy("Gateway", processor), "name: gateway", "name: new, annotations: {config.aether.io/migrated-from: 'envoy-gateway:EnvoyExtensionPolicy/default/old'}", 1)
	for name, c := range map[string]struct{ command, policies, want string }{
		"a processor":                {web, own(processor), "passes InspectionPolicy/default/httproute, which the trace does not evaluate"},
		"an inherited firewall":      {web, policy("Gateway", enforce) + own(processor), "default/gateway may reject"},
		"an exemption":               {web, policy("Gateway", enforce) + own("firewall: {mode: Disabled}"), "turns the firewall off"},
		"a binding firewall":         {web, policy("Gateway", "binding: true, "+enforce) + own("firewall: {mode: Disabled}"), "default/gateway may reject"},
		"an invalid exemption":       {web, policy("Gateway", enforce) + own("firewall: {mode: Disabled}, processor: {backendRef: {name: a, port: 81}}"), "500"},
		"a second processor":         {web, policy("Gateway", "binding: true, "+processor) + own(processor), "can have only one processor"},
		"a wrong port":               {web, own("processor: {backendRef: {name: a, port: 81}}"), "500"},
		"failing open":               {web, own("processor: {backendRef: {name: a, port: 81}, failOpen: true}"), "is skipped"},
		"no endpoints":               {web, own("processor: {backendRef: {name: idle, port: 80}}") + idleService, "500 from the proxy: the processor of InspectionPolicy/default/httproute fails: backend default/idle:80 has no endpoints"},
		"an idle processor":          {"analyze", own("processor: {backendRef: {name: idle, port: 80}}") + idleService, "AET2106"},
		"no endpoints, failing open": {web, own("processor: {backendRef: {name: idle, port: 80}, failOpen: true}") + idleService, "requests pass without the processor"},
		"no score":                   {"analyze", own("firewall: {mode: Enforce, excludedRules: [{id: 942100}, {id: 949110}]}"), "AET3352"},
		"no grant":                   {"analyze", own("processor: {backendRef: {name: a, namespace: b, port: 80}}") + other, "ReferenceGrant"},
		"an external name":           {"analyze", own("processor: {backendRef: {name: far, port: 80}}") + external, "AET3351"},
		"no inspection":              {"analyze", own(""), "set firewall, processor or both"},
		"no Service":                 {"analyze", own("processor: {failOpen: true}"), "set either backendRef or disabled"},
		"no part":                    {"analyze", own("processor: {backendRef: {name: a, port: 80}, request: None}"), "cannot both be None"},
		"a reversed range":           {"analyze", own("firewall: {mode: Audit, excludedRules: [{id: 2, through: 1}]}"), "must not be less than id"},
		"a lifted conversion":        {"analyze", converted + own("processor: {disabled: true}") + old, "no valid InspectionPolicy"},
	} {
		out, _, err := execute(t, fmt.Sprintf(settingsManifests, "")+c.policies, append(strings.Fields(c.command), "-")...)
		if !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s: the output lacks %q (error %v):\n%s", name, c.want, err, out)
		}
	}
}
