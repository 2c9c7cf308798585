package ingress

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/must"
)

func TestClassKeepsTheLimitsOfItsController(t *testing.T) {
	snippet := annotated("nginx.ingress.kubernetes.io/configuration-snippet: 'more_set_headers \"A: from-snippet\";'")
	namespace := with("{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {zone: a}}}")
	for name, c := range map[string]struct {
		edits  []edit
		served bool
		want   string
	}{
		"a watched namespace":  {[]edit{flags("--watch-namespace=shop")}, true, "key: kubernetes.io/metadata.name"},
		"another namespace":    {[]edit{flags("--watch-namespace=$(NS)")}, false, "does not select its namespace"},
		"selected labels":      {[]edit{flags("--watch-namespace-selector=zone!=b"), namespace}, true, "operator: NotIn"},
		"other labels":         {[]edit{flags("'--watch-namespace-selector=zone=b,zone=a'"), namespace}, false, "key: zone"},
		"unknown labels":       {[]edit{flags("--watch-namespace-selector=zone!=a")}, false, "add Namespace shop"},
		"a malformed selector": {[]edit{flags("--watch-namespace-selector=(("), namespace}, false, "selects no namespace"},
		"snippets by default":  {[]edit{snippet}, false, "exceeds maxAnnotationRisk"},
		"snippets of v1.8":     {[]edit{snippet, {"v1.15.1", "v1.8.4"}}, true, "from-snippet"},
		"snippets of v1.11":    {[]edit{snippet, {"v1.15.1", "v1.11.0"}}, true, "the snippet has no effect"},
		"forbidden snippets":   {[]edit{snippet, without(workloadPart), keys("allow-snippet-annotations: 'false'")}, true, "allowSnippets: false"},
		"risky snippets":       {[]edit{snippet, keys("allow-snippet-annotations: 'true'")}, false, "maxAnnotationRisk: High"},
		"allowed snippets":     {[]edit{snippet, keys("allow-snippet-annotations: 'true', annotations-risk-level: Critical")}, true, "from-snippet"},
		"a risky annotation":   {[]edit{annotated("nginx.ingress.kubernetes.io/app-root: /a"), keys("annotations-risk-level: Low")}, false, "the risk Medium"},
	} {
		t.Run(name, func(t *testing.T) {
			input := installation(t, "office", c.edits...)
			got := convertFiles(t, config(t), input)
			expect(t, got, []string{"kind: IngressClass", c.want}, []string{"from-snippet"})
			after := applied(t, input+got)
			expect(t, fmt.Sprint(after.Findings), nil, []string{"allows more than"})
			after.Graph.Inspect(func(v routing.View) {
				x, _ := v.Ingress(only("office")[0])
				if served := len(x.Sites) > 0; served != c.served || strings.Contains(got, "kind: HTTPRoute") != c.served {
					t.Errorf("the Ingress is served: %t, want %t for it and its routes:\n%s", served, c.served, got)
				}
			})
		})
	}
}

func TestClassWithoutTheLimitsIsReported(t *testing.T) {
	input := installation(t, "public")
	input += strings.Replace(convertFiles(t, config(t), input), "  allowSnippets: false\n", "", 1)
	expect(t, fmt.Sprint(applied(t, input).Findings), []string{"allows more than"}, nil)
	c := config(t)
	onlyPublic(&c)
	expect(t, convertFiles(t, c, input), []string{"allowSnippets also apply to the other Ingresses", "allowSnippets: false"}, nil)
}

func TestDefaultBackendOfTheController(t *testing.T) {
	input := installation(t, "office", flags("--default-backend-service=$(NS)/pages"), edit{"path: /,", "path: /a,"})
	got := convertFiles(t, config(t), input)
	expect(t, got, []string{"defaultBackend:\n    name: pages\n    namespace: office", "kind: ReferenceGrant"}, []string{"# error", "needs a ReferenceGrant"})
	expect(t, fmt.Sprint(applied(t, input+got).Findings), nil, []string{"needs a ReferenceGrant"})

	ungranted := strings.Replace(got, "- group: config.aether.io\n    kind: IngressParameters", "- group: config.aether.io\n    kind: Other", 1)
	expect(t, convertFiles(t, config(t), input+ungranted), []string{"needs a ReferenceGrant"}, []string{"kind: ReferenceGrant"})
}

func TestPasswordsOfAnotherNamespaceCloseTheRoutes(t *testing.T) {
	input := installation(t, "office", keys("allow-cross-namespace-resources: 'true'"),
		annotated("nginx.ingress.kubernetes.io/auth-type: basic, nginx.ingress.kubernetes.io/auth-secret: vault/users"))
	expect(t, convertFiles(t, config(t), input), []string{"allowCrossNamespaceResources: true", "copy the Secret"}, []string{"backendRefs"})
}

func TestPrivateAddressDoesNotBecomePublic(t *testing.T) {
	for name, c := range map[string]struct {
		edit    edit
		private bool
	}{
		"a private address":    {serviceSpec("loadBalancerIP: 10.0.0.1, externalTrafficPolicy: Local"), true},
		"ranges for everyone":  {serviceSpec("loadBalancerIP: 10.0.0.1, loadBalancerSourceRanges: [0.0.0.0/0]"), true},
		"a public address":     {serviceSpec("loadBalancerIP: 192.0.2.1"), false},
		"an annotation":        {edit{"annotations: {}", "annotations: {metallb.io/loadBalancerIPs: 'fd00::1'}"}, true},
		"an existing balancer": {edit{"annotations: {}", "annotations: {example.com/load-balancer-id: a}"}, true},
		"a label":              {edit{"annotations: {}", "labels: {pool: office}"}, true},
		"the chart's labels":   {edit{"annotations: {}", chartLabels}, false},
	} {
		t.Run(name, func(t *testing.T) {
			own, input := config(t), installation(t, "office", c.edit)
			if got := convertFiles(t, own, input); strings.Contains(got, "\n    type: ClusterIP") != c.private || strings.Contains(got, chartGateway+"\n") == c.private {
				t.Errorf("want a private Gateway: %t, got:\n%s", c.private, got)
			}
			onGateway(&own)
			if got := convertFiles(t, own, input); strings.Contains(got, "backendRefs") == c.private || strings.Contains(got, "kind: IngressClass") == c.private {
				t.Errorf("want closed routes: %t, got:\n%s", c.private, got)
			}
		})
	}
}

// Only the Services of a cluster have a status.
func TestAssignedPrivateAddressDoesNotBecomePublic(t *testing.T) {
	c := config(t)
	documents := must.Get(c.Load([]byte(installation(t, "office"))))(t)
	for _, d := range documents {
		if s, is := d.Object.(*corev1.Service); is {
			s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "10.0.0.1"}}
		}
	}
	got := must.Get(must.Get(Convert(c, documents))(t).YAML())(t)
	expect(t, string(got), []string{"type: ClusterIP", "may be private (status.loadBalancer)"}, nil)
}
