package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestCallersOutsideTheMesh(t *testing.T) {
	doc := func(version, kind, meta, spec string) string {
		return fmt.Sprintf("---\n{apiVersion: %s, kind: %s, metadata: {%s}, spec: {%s}}\n", version, kind, meta, spec)
	}
	const cart = "name: cart, namespace: shop, labels: {app: cart}"
	const containers = "containers: [{name: a, ports: [{name: tls, containerPort: 9443}, {containerPort: 53, protocol: UDP}]}]"
	policy := func(spec string) string {
		return doc("config.aether.io/v1", "AccessPolicy", cart, "podSelector: {}, "+spec)
	}
	namespace := func(label string) string {
		return doc("v1", "Namespace", "name: shop, labels: {aether.io/managed: 'true', "+label+"}", "")
	}
	monitor := func(kind, spec string) string {
		return doc("monitoring.coreos.com/v1", kind, "name: m, namespace: monitoring", spec)
	}
	var (
		pod     = doc("v1", "Pod", cart, containers)
		scraped = doc("v1", "Pod", cart+", annotations: {prometheus.io/scrape: 'true'}", containers)
		scraper = doc("v1", "Pod", "name: p, namespace: shop", "containers: [{name: a, image: 'example.com/prometheus:3'}]")
		service = doc("v1", "Service", cart, "selector: {app: cart}, ports: [{name: https, port: 443, targetPort: tls}]")
		api     = service + doc("apiregistration.k8s.io/v1", "APIService", "name: a", "service: {namespace: shop, name: cart}")
		crd     = doc("apiextensions.k8s.io/v1", "CustomResourceDefinition", "name: a", "conversion: {webhook: {clientConfig: {service: {namespace: shop, name: cart}}}}")
		locked  = pod + service + policy("")
	)
	for name, c := range map[string]struct{ manifests, want string }{
		"no policy":          {pod + api + namespace(""), ""},
		"APIService":         {pod + api + policy(""), "warning AET3230 the policy refuses the calls of the API server to the pods' port 9443, which APIService/a"},
		"conversion":         {locked + crd, "warning AET3230"},
		"audit":              {pod + api + policy("mode: Audit"), "warning AET3230 once enforced, the policy"},
		"default":            {pod + api + namespace("aether.io/default-access: deny"), "warning AET3230 the default"},
		"audited entry":      {pod + api + namespace("aether.io/mtls: strict") + policy("mode: Audit, plaintextPorts: [{port: 9443}]"), "warning AET3230 strict mode"},
		"open":               {pod + api + policy("plaintextPorts: [{port: 9443}]"), ""},
		"CIDRs":              {pod + api + policy("plaintextPorts: [{port: 9443, cidrs: [10.0.0.0/8]}]"), "info AET3230"},
		"unknown port":       {api + policy("plaintextPorts: [{port: 9443}]"), "info AET3230"},
		"host network":       {doc("v1", "Pod", cart, "hostNetwork: true, "+containers) + api + policy(""), ""},
		"annotated pod":      {scraped + policy(""), "warning AET3231"},
		"denied scraper":     {scraped + scraper + policy(""), "warning AET3231 the policy refuses the calls of the Prometheus in"},
		"allowed scraper":    {scraped + scraper + policy("allow: [{from: [{namespace: shop}]}]"), ""},
		"ServiceMonitor":     {locked + monitor("ServiceMonitor", "namespaceSelector: {any: true}, endpoints: [{port: https}]"), "warning AET3231"},
		"PodMonitor":         {locked + monitor("PodMonitor", "namespaceSelector: {matchNames: [shop]}, podMetricsEndpoints: [{port: tls}]"), "warning AET3231"},
		"other namespace":    {locked + monitor("PodMonitor", "podMetricsEndpoints: [{port: tls}]"), ""},
		"malformed monitor":  {locked + monitor("PodMonitor", "selector: 7"), ""},
		"port with requests": {policy("plaintextPorts: [{port: 80}], rules: [{action: Deny, ports: [80], http: [{paths: [/a]}]}]"), "error " + string(code.SchemaViolation)},
		"null cidrs":         {policy("plaintextPorts: [{port: 80, cidrs: null}]"), "error AET0012"},
	} {
		var got []string
		for _, f := range run(t, config(code.Anywhere), c.manifests) {
			if f.Code != code.IgnoredKind {
				got = append(got, fmt.Sprintf("%s %s %s", f.Severity, f.Code, f.Message))
			}
		}
		if len(got) != min(1, len(c.want)) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
