package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestPoliciesThatSelectPods(t *testing.T) {
	const (
		service = "---\n{apiVersion: v1, kind: Service, metadata: {name: cart, namespace: shop}, spec: {selector: {app: cart}, ports: [{name: http, port: 80, targetPort: 8080}, {name: https, port: 443}]}}\n"
		gateway = service + `---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web, namespace: shop}, spec: {gatewayClassName: coxswain, listeners: [{name: http, protocol: HTTP, port: 80}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: cart, namespace: shop}, spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: cart, port: 80}]}]}}
`
		outside     = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: %s}}\n"
		denyDefault = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: 'true', aether.io/default-access: deny}}}\n"
		web         = "action: Allow, from: [{namespace: web}]"
		backend     = "spec.rules[0].backendRefs[0]"
		strict      = "warning AET3233 spec.rules"
	)
	policy := func(kind, name, spec string) string {
		if !strings.Contains(spec, "podSelector") {
			spec = "podSelector: {matchLabels: {app: cart}}, " + spec
		}
		return fmt.Sprintf("---\n{apiVersion: config.aether.io/v1, kind: %s, metadata: {name: %s, namespace: shop}, spec: {%s}}\n", kind, name, spec)
	}
	access := func(spec string) string { return policy("AccessPolicy", "a", spec) }
	egress := func(spec string) string { return policy("EgressPolicy", "a", spec) }
	pair := func(allow, deny string) string {
		return access("rules: [{" + web + ", ports: [8080], http: [" + allow + "]}, {action: Deny, ports: [8080], http: [" + deny + "]}]")
	}
	short := func(spec string) string {
		return access("rules: [{action: Deny, ports: [22]}]") + policy("AccessPolicy", "b", spec)
	}
	for name, c := range map[string]struct{ manifests, want string }{
		"egress outside the mesh":  {egress("") + fmt.Sprintf(outside, "shop"), "error AET3202 "},
		"invalid selector":         {egress("podSelector: {matchExpressions: [{operator: Exists, key: " + strings.Repeat("a.", 130) + "io/a}]}"), "error AET3201 spec.podSelector.matchExpressions[0]"},
		"invalid mode":             {gateway + access("mode: audit"), "error " + string(code.SchemaViolation) + " spec.mode"},
		"allowed caller outside":   {access("rules: [{"+web+"}]") + fmt.Sprintf(outside, "web"), "warning AET3203 spec.rules[0].from[0].namespace"},
		"denied caller outside":    {access("rules: [{action: Deny, from: [{namespace: web}]}]") + fmt.Sprintf(outside, "web"), strict},
		"denied Service port":      {service + access("rules: [{action: Deny, ports: [80]}]"), strict + "; warning AET3204 spec.rules[0].ports[0]"},
		"gateway not allowed":      {gateway + access("rules: [{"+web+"}]"), "warning AET3205 " + backend},
		"gateway audited":          {gateway + denyDefault + access("mode: Audit"), "info AET3205 " + backend},
		"gateway and Deny of port": {gateway + access("rules: [{action: Deny, ports: [22]}]"), strict},
		"gateway denied":           {gateway + access("rules: [{action: Deny, from: [{namespace: aether-system}]}]"), "warning AET3205 " + backend + "; " + strict},
		"gateway and default":      {gateway + denyDefault, "warning AET3205 " + backend},
		"gateway allowed":          {gateway + denyDefault + access("rules: [{action: Allow, from: [{namespace: '*'}]}]"), ""},
		"requests in TLS":          {service + access("rules: [{"+web+", ports: [8080, 443], grpc: [{service: a.B}]}]"), "warning AET3207 spec.rules[0].ports[1]"},
		"shadowed path":            {pair("{methods: [GET], paths: ['/a/{id}', /a/b/*]}", "{paths: [/a/*]}"), "warning AET3208 spec.rules[0]"},
		"undeclared port":          {strings.Replace(service, "name: http,", "name: web,", 1) + pair("{paths: [/a]}", "{paths: [/b]}"), "warning AET3260 spec.rules[0].ports[0]"},
		"port on demand":           {strings.Replace(service, "shop}", "shop, labels: {aether.io/http: on-demand}}", 1) + pair("{paths: [/a]}", "{paths: [/b]}"), "warning AET3260 spec.rules[0].ports[0]"},
		"port without Service":     {service + access("rules: [{"+web+", ports: [8080, 9], grpc: [{service: a.B}]}]"), "warning AET3260 spec.rules[0].ports[1]"},
		"all callers excluded":     {access("rules: [{" + web + ", notFrom: [{namespace: web}]}]"), "warning AET3261 spec.rules[0].notFrom"},
		"all paths excluded":       {pair("{paths: [/a/b], notPaths: [/a/*]}", "{paths: [/b]}"), "warning AET3261 spec.rules[0].http[0].notPaths"},
		"exempt caller":            {access("rules: [{" + web + "}, {action: Deny, notFrom: [{namespace: web, serviceAccount: a}]}]"), ""},
		"exempt path":              {pair("{paths: [/a/*]}", "{notPaths: [/a/b]}"), ""},
		"gateway excluded":         {gateway + access("rules: [{action: Allow, from: [{namespace: '*'}], notFrom: [{namespace: aether-system}]}]"), "warning AET3205 " + backend},
		"header without values":    {pair("{headers: [{name: a}]}", "{paths: [/b]}"), "error " + string(code.SchemaViolation) + " spec.rules[0].http[0].headers[0]"},
		"header of the mesh":       {pair("{headers: [{name: X-Envoy-A, values: [a]}]}", "{paths: [/b]}"), "error " + string(code.SchemaViolation) + " spec.rules[0].http[0].headers[0].name"},
		"inner wildcard":           {pair("{headers: [{name: a, values: [a*b]}]}", "{paths: [/b]}"), "error " + string(code.SchemaViolation) + " spec.rules[0].http[0].headers[0].values[0]"},
		"null notFrom":             {access("rules: [{" + web + ", notFrom: null}]"), "error AET0012 spec.rules[0].notFrom"},
		"other method":             {pair("{paths: [/a]}", "{methods: [GET], paths: [/a]}"), ""},
		"deeper paths":             {pair("{paths: [/a/*]}", "{paths: [/a, '/a/{id}']}"), ""},
		"other segments":           {pair("{paths: ['/a/{id}']}", "{paths: [/a/id]}"), ""},
		"other ports":              {access("rules: [{" + web + "}, {action: Deny, ports: [22]}]"), ""},
		"other accounts":           {access("rules: [{" + web + "}, {action: Deny, from: [{namespace: web, serviceAccount: a}]}]"), ""},
		"audited Deny":             {access("mode: Audit, rules: [{" + web + "}, {action: Deny}]"), ""},
		"short form":               {short("podSelector: {matchLabels: {tier: a}}, allow: [{from: [{namespace: web}]}]"), "info AET3209 spec.rules[0]"},
		"short form, other pods":   {short("podSelector: {matchLabels: {app: db}}, allow: [{from: [{namespace: web}]}]"), strict},
		"short form, other port":   {short("allow: [{from: [{namespace: web}], ports: [80]}]"), ""},
		"null http":                {access("rules: [{" + web + ", ports: [80], http: null}]"), "error AET0012 spec.rules[0].http"},
		"null paths":               {access("rules: [{" + web + ", ports: [80], http: [{methods: [GET], paths: null}]}]"), "error AET0012 spec.rules[0].http[0].paths"},
		"null ports":               {access("rules: [{" + web + ", ports: null}]"), "error AET0012 spec.rules[0].ports"},
		"null from":                {access("rules: [{action: Deny, from: null}]"), "error AET0012 spec.rules[0].from"},
		"null egress ports":        {egress("allow: [{hostnames: [a.example], ports: null}]"), "error AET0012 spec.allow[0].ports"},
	} {
		var got []string
		for _, f := range run(t, config(code.Anywhere), c.manifests) {
			got = append(got, fmt.Sprintf("%s %s %s", f.Severity, f.Code, f.Path))
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestStoredInvalidPolicyIsReportedWithItsEffect(t *testing.T) {
	for want, spec := range map[string]string{"denies every call": "mode: audit", "allows no caller": "allow: [{}]"} {
		list := run(t, config(code.Cluster), "{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: a}, spec: {podSelector: {}, "+spec+"}}")
		if len(list) != 1 || !strings.HasSuffix(list[0].Message, "until it is fixed, the policy "+want) {
			t.Errorf("%s: got %v, want one finding with %q", spec, list, want)
		}
	}
}

func aPrunedAllowRule(t *testing.T) []analyze.Finding {
	t.Helper()
	const rule = `"action": "Allow", "from": [{"namespace": "*"}]`
	return run(t, config(code.Cluster), `{apiVersion: config.aether.io/v1, kind: AccessPolicy, spec: {podSelector: {}, rules: [{`+rule+`}]}, metadata: {name: a,
  annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec": {"rules": [{`+rule+`, "notFrom": [{"namespace": "web"}]}]}}'}}}`)
}
