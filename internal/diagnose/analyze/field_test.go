package analyze_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

// fieldLines returns the lines on which each field path occurs in the manifests.
func fieldLines(manifests string) map[string][]int {
	out := map[string][]int{}
	var walk func(path string, line int, n *yaml.Node)
	walk = func(path string, line int, n *yaml.Node) {
		out[path] = append(out[path], line)
		for i, child := range n.Content {
			switch {
			case n.Kind == yaml.SequenceNode:
				walk(path+"["+strconv.Itoa(i)+"]", child.Line, child)
			case i%2 == 0 && path == "metadata.annotations":
				walk(path+"["+child.Value+"]", child.Line, n.Content[i+1])
			case i%2 == 0:
				walk(strings.TrimPrefix(path+"."+child.Value, "."), child.Line, n.Content[i+1])
			}
		}
	}
	for in := yaml.NewDecoder(strings.NewReader(manifests)); ; {
		var doc yaml.Node
		if in.Decode(&doc) != nil {
			return out
		}
		walk("", doc.Content[0].Line, doc.Content[0])
	}
}

func TestEveryFindingPointsAtAFieldOfItsExample(t *testing.T) {
	for _, c := range code.All() {
		wrong, _ := c.Example()
		lines := fieldLines(wrong)
		for _, f := range run(t, config(c.Scope), wrong) {
			if strings.Contains(f.Path+": "+f.Message, "parametersRef: parametersRef") {
				t.Errorf("example %s repeats the field: %v", c.ID, f)
			}
			missing := f.Code == code.NoBackends && lines["spec.rules"] == nil // the CRD supplies a default rule
			if !slices.Contains(lines[f.Path], f.Line) && !missing && f.Code != code.Unreadable && f.Code != code.IngressClassAssumed {
				t.Errorf("example %s has no field %q on line %d: %v", c.ID, f.Path, f.Line, f)
			}
		}
	}
}

func TestFindingsNameTheFieldAtFault(t *testing.T) {
	const (
		http    = "listeners: [{name: a, protocol: HTTP, port: 80}]"
		https   = "listeners: [{name: a, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: cert}]}}]"
		unknown = "{group: example.com, kind: Other, name: cert}"
	)
	gateway := func(spec string) string {
		return document(gatewayAPI, "Gateway", "web", "gatewayClassName: coxswain, "+spec)
	}
	route := func(spec string) string {
		return gateway(http) + document(gatewayAPI, "HTTPRoute", "shop", "parentRefs: [{name: web}], "+spec)
	}
	for path, c := range map[string]struct {
		code      code.ID
		manifests string
	}{
		"spec.infrastructure.parametersRef": {"AET1101", gateway(http + ", infrastructure: {parametersRef: " + unknown + "}")},
		"spec.gatewayClassName": {"AET1101", gateway(http+", infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: p}}") +
			document(gatewayAPI, "GatewayClass", "coxswain", "controllerName: config.aether.io/gateway-controller, parametersRef: "+unknown)},
		"spec.listeners[0].allowedRoutes.kinds":    {"AET1209", gateway("listeners: [{name: a, protocol: HTTP, port: 80, allowedRoutes: {kinds: [{kind: TCPRoute}]}}]")},
		"spec.listeners[0].tls.certificateRefs[1]": {"AET1207", gateway(strings.Replace(https, "{name: cert}", "{name: cert}, "+unknown, 1))},
		"spec.addresses[1].type":                   {"AET1103", gateway(http + ", addresses: [{value: 192.0.2.7}, {type: Hostname, value: a.example}]")},
		"spec.tls.frontend.perPort[0].tls.validation.caCertificateRefs[0]": {
			"AET1210", gateway(https + ", tls: {frontend: {default: {}, perPort: [{port: 443, tls: {validation: {caCertificateRefs: [" + unknown + "]}}}]}}"),
		},
		"spec.ports[1].port":                    {code.SchemaViolation, document("v1", "Service", "shop", "ports: [{port: 80}, {port: '81'}]")},
		"spec.rules[0].matches[1]":              {"AET2004", route("rules: [{matches: [{}, {method: CONNECT}]}]")},
		"spec.rules[0].filters[0].extensionRef": {"AET2103", route("rules: [{filters: [{type: ExtensionRef, extensionRef: " + unknown + "}]}]")},
		"spec.defaultScope":                     {code.Unknown, gateway(http + ", defaultScope: All")},
		"spec.useDefaultGateways":               {code.Unknown, route("useDefaultGateways: All")},
		"spec.rules[0].sessionPersistence":      {"AET2004", route("rules: [{sessionPersistence: {sessionName: 'a;b'}}]")},
		"spec.rules[0].filters[0].type":         {code.SchemaViolation, route("rules: [{filters: [{type: ExternalAuth}]}]")},
		"spec.rules[0].matches[0].path.type":    {code.SchemaViolation, route("rules: [{matches: [{path: {type: Value}}]}]")},
		"spec.rules[0].timeout":                 {code.Unknown, route("rules: [{timeout: {}}]")},
	} {
		list := run(t, config(code.Anywhere), c.manifests)
		if !slices.ContainsFunc(list, func(f analyze.Finding) bool { return f.Code == c.code && f.Path == path }) {
			t.Errorf("no %s at %s: %v", c.code, path, list)
		}
	}
}
