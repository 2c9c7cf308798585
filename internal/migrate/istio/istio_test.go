package istio_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate/istio"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

var update = flag.Bool("update", false, "rewrite testdata/*.out.yaml")

type converted struct {
	text    string
	objects []object.Object
	verdict analyze.Verdict // It is the worst verdict of Istio's objects.
}

// convert converts manifests together with testdata/cluster.yaml.
func convert(t *testing.T, manifests string) converted {
	t.Helper()
	result := migratetest.Run(t, foreign.Istio, istio.Convert, readFile(t, "testdata/cluster.yaml")+"---\n"+manifests)
	out := converted{text: string(must.Get(result.YAML())(t)), verdict: analyze.Identical}
	for _, s := range result {
		out.objects = append(out.objects, s.Objects...)
		if s.Verdict == analyze.Different && !strings.HasPrefix(s.Subject, "Namespace/") {
			out.verdict = analyze.Different
		}
	}
	if result.Errors() > 0 {
		out.verdict = analyze.Unsupported
	}
	return out
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(name))(t))
}

func TestGolden(t *testing.T) {
	for _, name := range []string{"gateway", "mesh"} {
		out, file := convert(t, readFile(t, "testdata/"+name+".in.yaml")), "testdata/"+name+".out.yaml"
		if *update {
			must.NoError(t, os.WriteFile(file, []byte(out.text), 0o600))
		}
		if diff := gocmp.Diff(readFile(t, file), out.text); diff != "" || out.verdict == analyze.Unsupported {
			t.Errorf("%s is %s, and differs (-want +got):\n%s", file, out.verdict, diff)
		}
	}
}

func TestUnconvertedChecksDenyCalls(t *testing.T) {
	const security, networking = "security.istio.io/v1", "networking.istio.io/v1alpha3"
	for name, c := range map[string]struct{ apiVersion, kind, spec, note string }{
		"an unknown field":    {security, "AuthorizationPolicy", "rules: [{from: [{source: {namespace: [shop]}}]}]", "spec.rules[0].from[0].source.namespace"},
		"a wrong type":        {security, "AuthorizationPolicy", "action: DENY, rules: [{to: [{operation: {ports: [1]}}]}]", "ports[0]"},
		"an empty list":       {security, "AuthorizationPolicy", "rules: [{from: []}]", "empty list"},
		"an unknown action":   {security, "AuthorizationPolicy", "action: Deny", "spec.action"},
		"an unknown key":      {security, "AuthorizationPolicy", "action: DENY, rules: [{when: [{key: connection.sni, values: [a]}]}]", "connection.sni"},
		"a missing provider":  {security, "AuthorizationPolicy", "action: CUSTOM, provider: {name: sso}, rules: [{}]", "spec.provider"},
		"a missing Service":   {security, "AuthorizationPolicy", "targetRefs: [{kind: Service, name: pay}], rules: [{}]", "Service pay"},
		"a foreign principal": {security, "AuthorizationPolicy", "rules: [{from: [{source: {principals: [other/ns/shop/sa/front]}}]}]", "trust domain"},
		"a forgeable header":  {security, "RequestAuthentication", "jwtRules: [{issuer: a, outputPayloadToHeader: x-jwt}]", "outputPayloadToHeader"},
		"a patched filter":    {networking, "EnvoyFilter", "configPatches: [{patch: {value: {name: envoy.filters.http.ext_authz}}}]", "may check access"},
		"an outbound filter":  {networking, "EnvoyFilter", "configPatches: [{match: {context: SIDECAR_OUTBOUND}, patch: {value: {name: envoy.filters.http.rbac}}}]", "EgressPolicy/shop/p denies"},
		"an egress port":      {networking, "Sidecar", "outboundTrafficPolicy: {}, egress: [{port: {number: 1}, hosts: ['*/*']}]", "spec.egress[0].port"},
		"client certificates": {networking, "Sidecar", "ingress: [{tls: {mode: MUTUAL}}]", "spec.ingress"},
		"a plugin":            {"extensions.istio.io/v1alpha1", "WasmPlugin", "url: oci://example.com/waf", "may check access"},
	} {
		out := convert(t, document(c.apiVersion, c.kind, "shop", "p", c.spec))
		allowed := enforce(out.objects, cart)(call{namespace: "shop", account: "front", port: 8080, method: "GET", path: "/"})
		if allowed || out.verdict != analyze.Unsupported || !strings.Contains(out.text, c.note) {
			t.Errorf("%s: allowed is %t, or an error with %q is missing:\n%s", name, allowed, c.note, out.text)
		}
	}
}

func TestUnexportedServicesDenyOnlyBlockedCallers(t *testing.T) {
	out := convert(t, document("networking.istio.io/v1", "Sidecar", rootNamespace, "default", "outboundTrafficPolicy: {mode: REGISTRY_ONLY}")+
		document("v1", "Service", "shop", "admin, annotations: {networking.istio.io/exportTo: .}", "selector: {app: cart}, ports: [{port: 9090}]"))
	allows := enforce(out.objects, cart)
	for _, c := range []call{{namespace: "web", port: 9090}, {namespace: "web", port: 8080}, {namespace: "shop", port: 9090}} {
		c.account = "front"
		if want := c.namespace == "shop" || c.port == 8080; allows(c) != want {
			t.Errorf("%+v: want allowed: %t\n%s", c, want, out.text)
		}
	}
}

func TestOutsideHostsWithUnconvertedChecksAreDenied(t *testing.T) {
	const networking = "networking.istio.io/v1"
	base := document(networking, "Sidecar", "shop", "default", "outboundTrafficPolicy: {mode: REGISTRY_ONLY}") +
		document(networking, "ServiceEntry", "shop", "pay", "hosts: [pay.example.com], ports: [{number: 80, protocol: HTTP}]")
	for name, check := range map[string]string{
		"no check":            "",
		"an egress gateway":   document(networking, "VirtualService", "shop", "p", "hosts: [pay.example.com], http: [{route: [{destination: {host: egress}}]}]"),
		"TLS origination":     document(networking, "DestinationRule", "shop", "p", "host: '*.example.com', trafficPolicy: {tls: {mode: SIMPLE}}"),
		"a waypoint's policy": document("security.istio.io/v1", "AuthorizationPolicy", "shop", "p", "targetRefs: [{kind: ServiceEntry, name: pay}]"),
		"an outbound filter":  document(networking, "EnvoyFilter", "shop", "p", "configPatches: [{match: {context: SIDECAR_OUTBOUND}, patch: {value: {name: rbac}}}]"),
	} {
		out := convert(t, base+check)
		listed := strings.Contains(out.text, "- pay.example.com")
		if listed != (check == "") || !strings.Contains(out.text, "kind: EgressPolicy") {
			t.Errorf("%s: listed is %t, or the EgressPolicy is missing:\n%s", name, listed, out.text)
		}
	}
}

func TestUnconvertedSettingsServeNothing(t *testing.T) {
	const forward = "route: [{destination: {host: cart}}]"
	base := document("networking.istio.io/v1", "Gateway", "shop", "web", "selector: {istio: ingress}, servers: [{port: {number: 80, protocol: HTTP}, hosts: ['*']}]") +
		document("networking.istio.io/v1", "VirtualService", "shop", "web", "hosts: ['*'], gateways: [web], http: [{match: [{uri: {prefix: /a}}], "+forward+"}, {"+forward+"}]") +
		document("security.istio.io/v1", "AuthorizationPolicy", "edge", "open", "rules: [{}]")
	for name, c := range map[string]struct{ old, new, note string }{
		"no change":          {},
		"a fault":            {"match:", "fault: {abort: {httpStatus: 403}}, match:", "injects no faults"},
		"an unknown match":   {"uri:", "withoutHeaders: {a: {}}, uri:", "withoutHeaders"},
		"a bad expression":   {"prefix: /a", "regex: '('", "missing closing"},
		"a variable":         {"match:", "headers: {request: {set: {a: '%HOSTNAME%'}}}, match:", "Envoy variable"},
		"an outside host":    {"host: cart", "host: example.org", "not a Service"},
		"a missing subset":   {"host: cart", "host: cart, subset: v9", "subset v9"},
		"a local address":    {"port: {", "bind: 127.0.0.1, port: {", "bind"},
		"a missing workload": {"istio: ingress", "istio: other", "add its workload"},
		"a malformed policy": {"rules:", "rule:", "spec.rule"},
	} {
		out := convert(t, strings.Replace(base, c.old, c.new, 1))
		served := send(t, translate(t, out.text), call{method: "GET", host: "a.example.com", path: "/a", address: "192.0.2.7"}, "1") != ""
		if served != (c.old == "") || served == (out.verdict == analyze.Unsupported) || !strings.Contains(out.text, c.note) {
			t.Errorf("%s: served is %t, or an error with %q is missing:\n%s", name, served, c.note, out.text)
		}
	}
}

func TestBackendsNeverLoseTheirTLS(t *testing.T) {
	bundle := "---\n{apiVersion: v1, kind: ConfigMap, metadata: {namespace: shop, name: etc-ca-pem}}\n"
	for name, c := range map[string]struct {
		settings, other, want string
		verdict               analyze.Verdict
	}{
		"repeated names": {"subjectAltNames: [a, b, a, b, a, 'spiffe://a/b']", "", "uri: spiffe://a/b", analyze.Different},
		"too many names": {"subjectAltNames: [a, b, c, d, e, f]", "", "hostname: denied.invalid", analyze.Unsupported},
		"an address":     {"sni: '2001:db8::1'", "", "hostname: denied.invalid", analyze.Unsupported},
		"a missing file": {"caCertificates: /etc/ca.pem", "", "name: etc-ca-pem", analyze.Unsupported},
		"a copied file":  {"caCertificates: /etc/ca.pem", bundle, "name: etc-ca-pem", analyze.Different},
	} {
		out := convert(t, c.other+document("networking.istio.io/v1", "DestinationRule", "shop", "p", "host: cart, trafficPolicy: {tls: {mode: SIMPLE, "+c.settings+"}}"))
		if strings.Count(out.text, "kind: BackendTLSPolicy") != 1 || !strings.Contains(out.text, c.want) || out.verdict != c.verdict {
			t.Errorf("%s: want %s, and one BackendTLSPolicy with %q:\n%s", name, c.verdict, c.want, out.text)
		}
	}
}

func TestDeniedCallersOfAWaypointAreReported(t *testing.T) {
	carts := workload{"shop", labelSet{"app": "cart"}}
	in := installation{ambient: true, authorizations: []authorization{{carts, "DENY", from("notNamespaces", "shop"), false}, {carts, "DENY", to("paths", "/a"), true}}}
	if out := convert(t, in.manifests()); !strings.Contains(out.text, "shop/p0: spec.rules: the callers of Service cart arrive with their own identities") {
		t.Errorf("the policy denies callers that Istio allows, without a warning:\n%s", out.text)
	}
}

func TestWorkloadsWithoutAProxyGetNoTokenCheck(t *testing.T) {
	in := installation{issuers: []requestAuthentication{{workload{namespace: "shop"}, firstIssuer, false}}}
	out := convert(t, in.manifests()+"---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/dataplane-mode: none}}}\n")
	if strings.Contains(out.text, "kind: AccessPolicy") || out.verdict == analyze.Unsupported {
		t.Errorf("Istio verifies no token there:\n%s", out.text)
	}
}

func TestARevisionKeepsTheTokenCheckOfItsSidecars(t *testing.T) {
	in := installation{issuers: []requestAuthentication{{workload{namespace: "shop"}, firstIssuer, false}}}
	for _, mode := range []string{"none", "ambient"} {
		out := convert(t, in.manifests()+"---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {istio.io/rev: stable, istio.io/dataplane-mode: "+mode+"}}}\n")
		allows := enforce(out.objects, cart)
		c := call{namespace: "web", account: "front", port: 8080, method: "GET", path: "/"}
		withoutToken := allows(c)
		c.place, c.token = inHeader, "forged"
		if !withoutToken || allows(c) {
			t.Errorf("mode %s: want only the forged token denied:\n%s", mode, out.text)
		}
	}
}
