package analyze_test

import (
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

// aController returns ingress-nginx with the class office, and without a Service. The flag is in line 5.
func aController(flag, data string) string {
	return `---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: lan}, spec: {template: {spec: {containers: [{
  image: "example.com/ingress-nginx/controller:v1.15.1",
  args: [--controller-class=k8s.io/office, --configmap=default/lan,
    ` + flag + `]}]}}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: lan}, data: {` + data + `}}
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: office}, spec: {controller: k8s.io/office}}
`
}

func theControllerFindings(t *testing.T) []analyze.Finding {
	t.Helper()
	return run(t, config(code.Anywhere), aController("--disable-catch-all, --default-ssl-certificate=edge/star", "")+anIngress("shop", "office", "ssl-passthrough: 'true'"))
}

func TestControllerDecidesTheVerdictOfAnIngress(t *testing.T) {
	for name, c := range map[string]struct{ flag, data, annotation, want string }{
		"any controller name": {"", "", "ssl-redirect: 'true'", "identical"},
		"another prefix":      {"--annotations-prefix=example.org", "", "auth-type: digest", "identical"},
		"an ignored snippet":  {"", "annotations-risk-level: Critical", "server-snippet: 'deny all;'", "identical"},
		"a forbidden snippet": {"", "", "server-snippet: 'deny all;'", "unsupported: server-snippet"},
		"a firewall":          {"", "enable-modsecurity: 'true', modsecurity-snippet: SecRule", "ssl-redirect: 'true'", "unsupported: the controller's data[modsecurity-snippet]"},
		"a block list before break": {
			"", "block-referers: spam, allow-snippet-annotations: 'true', annotations-risk-level: Critical", "configuration-snippet: 'rewrite /a /b break;'", "identical",
		},
	} {
		got := translate(t, config(code.Anywhere), aController(c.flag, c.data)+anIngress("shop", "office", c.annotation)).Verdicts
		if len(got) != 3 || got[0].Object != "Deployment/default/lan" || got[1].Message != c.want {
			t.Errorf("%s: got %v, want the controller and %q", name, got, c.want)
		}
	}
}

func TestFindingHasTheLineOfItsFlag(t *testing.T) {
	list := theControllerFindings(t)
	if !slices.ContainsFunc(list, func(f analyze.Finding) bool { return f.Code == code.ControllerDiffers && f.Line == 5 }) {
		t.Errorf("got %v, want a difference in line 5", list)
	}
}

// servedOnNodePorts is a cluster that serves the class nginx without its IngressClass.
func servedOnNodePorts() string {
	return anIngress("shop", "nginx") + anIngressClass("IngressNginx, additionalClasses: [nginx]") + `---
{apiVersion: v1, kind: Service, metadata: {name: web, annotations: {config.aether.io/gateway: default/web}}, spec: {type: NodePort, ports: [{port: 80}]}}
`
}

func theServedClassFindings(t *testing.T) []analyze.Finding {
	t.Helper()
	return run(t, config(code.Cluster), servedOnNodePorts())
}

func TestFixesResolveTheFindingsForServedClasses(t *testing.T) {
	fixed := strings.Replace(servedOnNodePorts(), "[nginx]", "[nginx], publishAddresses: [192.0.2.1]", 1) +
		"---\n{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}\n"
	if found := codes(run(t, config(code.Cluster), fixed)); slices.Contains(found, code.IngressClassMissing) || slices.Contains(found, code.IngressClusterIP) {
		t.Errorf("got %v", found)
	}
}
