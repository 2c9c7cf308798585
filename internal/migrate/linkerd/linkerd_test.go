package linkerd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

const installation = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}, annotations: {%s}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: cart, namespace: shop}, spec: {template: {metadata: {labels: {app: cart}, annotations: {%s}},
  spec: {containers: [{name: a, ports: [{name: http, containerPort: 80}, {containerPort: 90}]}]}}}}
`

func manifest(kind, name, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: policy.linkerd.io/v1beta1, kind: %s, metadata: {name: %s, namespace: shop}, spec: {%s}}\n", kind, name, spec)
}

func cart(spec string) string {
	return manifest("Server", "cart", "podSelector: {matchLabels: {app: cart}}, "+spec)
}

func otherPod(labels, container string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: shop, labels: {%s}}, spec: {containers: [{name: a, %s}]}}\n", labels, container)
}

func settings(proxy string) string {
	return "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: linkerd-config, namespace: linkerd}, data: {values: 'proxy: {" + proxy + "}'}}\n"
}

func authorize(kind, name, required string) string {
	return manifest("AuthorizationPolicy", name, fmt.Sprintf("targetRef: {group: policy.linkerd.io, kind: %s, name: %s}, requiredAuthenticationRefs: [%s]", kind, name, required))
}

func routeFor(account, match string) string {
	return manifest("HTTPRoute", account, "parentRefs: [{kind: Server, name: cart}], rules: [{matches: [{"+match+"}]}]") +
		authorize("HTTPRoute", account, "{kind: ServiceAccount, name: "+account+"}")
}

// allows decides a call such as "web 80 GET /". The caller "plaintext" has no identity.
func allows(applied *analyze.Translation, call string) bool {
	policies := slices.DeleteFunc(applied.PodPolicies(object.AccessPolicy, "shop", "test"), func(p podpolicy.Policy) bool { return !p.Selects(map[string]string{"app": "cart"}) })
	access, part := podpolicy.SumAccess(policies, "", "test"), append(strings.Fields(call), "GET", "/")
	port, _ := strconv.Atoi(part[1])
	if part[0] == "plaintext" {
		strict := len(policies) > 0 || mesh.IsStrict(applied.Objects[object.Key{Kind: object.Namespace, Name: "shop"}].GetLabels())
		return !strict || slices.ContainsFunc(access.Plaintext, func(g mesh.PlaintextGrant) bool { return int(g.Port) == port })
	}
	allowed, _ := access.Rules.Decide(mesh.Call{Identity: mesh.AccountIdentity("test", "shop", part[0]), Port: uint32(port), Method: part[2], Path: part[3]})
	return allowed
}

func TestConvertedPoliciesDecideLikeLinkerd(t *testing.T) {
	const byDefault, web = foreign.LinkerdPolicyAnnotation + ": ", "{kind: ServiceAccount, name: web}"
	const office = "{group: policy.linkerd.io, kind: NetworkAuthentication, name: office}"
	port, forWeb := cart("port: http"), authorize("Server", "cart", web)
	network := manifest("NetworkAuthentication", "office", "networks: [{cidr: 192.0.2.0/24, except: [192.0.2.0/25]}]")
	identities := func(list string) string {
		return manifest("MeshTLSAuthentication", "ids", "identities: ["+list+"]") + authorize("Server", "cart", "{group: policy.linkerd.io, kind: MeshTLSAuthentication, name: ids}")
	}
	for name, c := range map[string]struct {
		namespace, pod, manifests string
		allowed, denied, prints   string
		unsupported               bool
	}{
		"Server alone":        {manifests: port, allowed: "web 90,plaintext 90", denied: "web 80,plaintext 80"},
		"ServiceAccount":      {namespace: byDefault + "deny", manifests: port + forWeb, allowed: "web 80", denied: "job 80,web 90,plaintext 90", prints: "Server/shop/cart: identical"},
		"identity":            {manifests: port + identities("web.shop.serviceaccount.identity.linkerd.cluster.local"), allowed: "web 80", denied: "job 80"},
		"namespace wildcard":  {manifests: port + identities("'*.shop.serviceaccount.identity.linkerd.cluster.local'"), allowed: "job 80", denied: "plaintext 80"},
		"no authentication":   {manifests: port + authorize("Server", "cart", ""), allowed: "job 80,plaintext 80"},
		"ServerAuthorization": {manifests: port + manifest("ServerAuthorization", "a", "server: {selector: {}}, client: {meshTLS: {serviceAccounts: [{name: web}]}}"), allowed: "web 80", denied: "job 80"},
		"network":             {pod: byDefault + "deny", manifests: port + network + authorize("Server", "cart", office), allowed: "plaintext 80", denied: "web 80", prints: "192.0.2.128/25"},
		"two Servers":         {manifests: port + forWeb + manifest("Server", "admin", "podSelector: {}, port: 90"), allowed: "web 80", denied: "job 80,web 90,plaintext 90"},
		"accessPolicy":        {manifests: cart("port: 80, accessPolicy: all-authenticated"), allowed: "job 80", denied: "plaintext 80"},
		"strict namespace":    {namespace: byDefault + "all-authenticated", allowed: "web 80", denied: "plaintext 80"},
		"open pod":            {namespace: byDefault + "deny", pod: byDefault + "all-unauthenticated", allowed: "web 80,plaintext 90"},
		"skipped port":        {namespace: byDefault + "deny", pod: skipInbound + ": 85-95", allowed: "plaintext 90", denied: "web 80"},
		"identity port":       {pod: foreign.LinkerdIdentityAnnotation + ": '80'", allowed: "web 80,plaintext 90", denied: "plaintext 80"},
		"only the best route": {
			manifests: port + routeFor("web", "path: {value: /api}") + routeFor("ops", "path: {value: /api/admin}") + routeFor("job", "path: {value: /api}, method: PUT"),
			allowed:   "web 80 GET /api/a,ops 80 PUT /api/admin/a,job 80 PUT /api/a", denied: "web 80 GET /,web 80 GET /api/admin,web 80 PUT /api/a,job 80 PUT /api/admin,ops 80 GET /api",
		},
		"route for all requests": {manifests: port + routeFor("web", ""), allowed: "web 80 GET /a", denied: "web 80 CONNECT /"},
		"kind in lower case":     {manifests: port + strings.ReplaceAll(forWeb+routeFor("ops", "path: {value: /a}"), "kind: Server", "kind: server"), allowed: "web 80 GET /a", denied: "web 80 GET /b"},
		"no networks":            {manifests: port + manifest("ServerAuthorization", "a", "server: {name: cart}, client: {networks: [], unauthenticated: true}"), allowed: "web 80", prints: "10.0.0.0/8"},
		"probe":                  {manifests: port + otherPod("app: cart", "ports: [{name: http, containerPort: 80}], livenessProbe: {httpGet: {port: 80}}"), prints: "spec.port: " + widens + "the pod's node"},
		"pod without the name":   {namespace: byDefault + "deny", manifests: port + forWeb + otherPod("app: cart", ""), prints: "spec.port: " + widens + "the rules also"},
		"later pod":              {manifests: port + otherPod("team: a", "") + manifest("Server", "admin", "podSelector: {matchLabels: {team: a}}, port: 90"), prints: widens + "port 90"},
		"cluster default":        {manifests: settings("defaultInboundPolicy: deny"), denied: "web 80", prints: "proxy.defaultInboundPolicy: " + widens},
		"profile for metrics":    {manifests: manifest("ServiceProfile", "cart", "routes: [{name: a, condition: {method: GET}}]"), prints: "ServiceProfile/shop/cart: different"},
		"unrouted request":       {manifests: port + forWeb + routeFor("ops", "path: {value: /a}"), allowed: "web 80 GET /a", denied: "web 80 GET /b"},

		"regular expression":     {unsupported: true, manifests: port + routeFor("web", "") + routeFor("ops", "path: {type: RegularExpression, value: '/a/.+'}"), allowed: "web 80 GET /b", denied: "web 80 GET /a/1"},
		"identity and network":   {unsupported: true, manifests: port + network + authorize("Server", "cart", web+", "+office), denied: "web 80,plaintext 80"},
		"ignored route":          {unsupported: true, manifests: port + strings.Replace(routeFor("web", ""), "name: cart", "name: cart, port: 80", 1), denied: "web 80", prints: "spec.parentRefs[0]"},
		"route of a gRPC port":   {unsupported: true, manifests: cart("port: 80, proxyProtocol: gRPC") + routeFor("web", ""), denied: "web 80"},
		"other trust domain":     {unsupported: true, manifests: port + identities("web.shop.serviceaccount.identity.linkerd.other"), denied: "web 80"},
		"unknown port":           {unsupported: true, manifests: cart("port: grpc") + forWeb, denied: "web 80,web 90"},
		"unknown field":          {unsupported: true, manifests: cart("port: 80, Port: 90") + forWeb, denied: "web 80", prints: "spec.Port: the field is unknown"},
		"wrong type":             {unsupported: true, manifests: cart("port: [80]") + forWeb, denied: "web 80", prints: "spec.port: the value has the wrong type"},
		"invalid result":         {unsupported: true, manifests: port + routeFor("web", "path: {value: '/a b'}"), denied: "web 80", prints: "would be invalid"},
		"invalid selector":       {unsupported: true, manifests: manifest("Server", "cart", "podSelector: {matchLabels: {app: '?'}}, port: 80"), denied: "web 80"},
		"injected label":         {unsupported: true, manifests: manifest("Server", "cart", "podSelector: {matchLabels: {linkerd.io/proxy-deployment: cart}}, port: 80"), denied: "web 80"},
		"missing Server":         {unsupported: true, manifests: forWeb, denied: "job 80"},
		"unknown default":        {unsupported: true, namespace: byDefault + "Deny", denied: "web 80"},
		"profile with a timeout": {unsupported: true, manifests: manifest("ServiceProfile", "cart", "routes: [{timeout: 1s}]"), prints: "spec.routes[0].timeout"},
		"route with retries": {prints: "retry.linkerd.io/http: is not converted", manifests: `---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: r, namespace: shop, annotations: {retry.linkerd.io/http: 5xx}}, spec: {}}
`},
		"unknown kind": {unsupported: true, manifests: manifest("HTTPLocalRateLimitPolicy", "a", ""), allowed: "web 80"},
		"wider policy in Aether": {
			unsupported: true, denied: "job 80", prints: "AET0020",
			manifests: port + "---\n{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: cart, namespace: shop}, spec: {podSelector: {}, allow: [{from: [{namespace: '*'}]}]}}\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			input := fmt.Sprintf(installation, c.namespace, c.pod) + c.manifests
			result := migratetest.Run(t, foreign.Linkerd, Convert, input)
			output := string(must.Get(result.YAML())(t))
			t.Log(output)
			if (result.Errors() > 0) != c.unsupported || !strings.Contains(output, c.prints) {
				t.Errorf("want unsupported: %t, and the text %q", c.unsupported, c.prints)
			}
			applied := must.Get(analyze.Translate(migratetest.Config(t).Analysis, migratetest.Load(t, input+output)))(t)
			for _, f := range applied.Findings {
				if f.Severity == code.Error {
					t.Errorf("the applied result has an error: %v", f)
				}
			}
			for want, calls := range map[bool]string{true: c.allowed, false: c.denied} {
				for call := range strings.SplitSeq(calls, ",") {
					if call != "" && allows(applied, call) != want {
						t.Errorf("%s: want allowed: %t", call, want)
					}
				}
			}
		})
	}
}

func TestSecondRunPrintsTheSameObjects(t *testing.T) {
	run := func(input string) string {
		return string(must.Get(migratetest.Run(t, foreign.Linkerd, Convert, input).YAML())(t))
	}
	input := fmt.Sprintf(installation, foreign.LinkerdPolicyAnnotation+": deny", "") + cart("port: 80")
	first := run(input)
	if second := run(input + first); second != first {
		t.Errorf("got:\n%s\nwant:\n%s", second, first)
	}
}

func TestServerWithoutPods(t *testing.T) {
	shop := fmt.Sprintf(installation, "", "")
	namespace, _, _ := strings.Cut(shop, "---")
	server := func(label, rest string) string {
		return manifest("Server", "later", "podSelector: {matchLabels: {"+label+"}}, port: admin"+rest)
	}
	for name, c := range map[string]struct{ input, verdict string }{
		"other workloads":             {shop + server("app: later", ""), "different"},
		"an authorization":            {shop + server("app: later", "") + authorize("Server", "later", ""), "different"},
		"no workloads":                {namespace + server("app: later", ""), "unsupported"},
		"workloads of another tenant": {strings.ReplaceAll(shop, "shop", "other") + server("app: later", ""), "unsupported"},
		"a pod without the port":      {shop + server("app: cart", ""), "unsupported"},
		"an injected label":           {shop + server("linkerd.io/proxy-deployment: cart", ""), "unsupported"},
		"a label of a replica":        {shop + server("statefulset.kubernetes.io/pod-name: db-0", ""), "unsupported"},
		"an invalid selector":         {shop + server("app: '?'", ""), "unsupported"},
		"an unknown field":            {shop + server("app: later", ", other: 1"), "unsupported"},
	} {
		t.Run(name, func(t *testing.T) {
			result := migratetest.Run(t, foreign.Linkerd, Convert, c.input)
			output := string(must.Get(result.YAML())(t))
			if !strings.Contains(output, "Server/shop/later: "+c.verdict) || (result.Errors() > 0) != (c.verdict == "unsupported") {
				t.Errorf("want the verdict %s in:\n%s", c.verdict, output)
			}
			if strings.Count(output, "action: Deny") != 1 || strings.Contains(output, "action: Allow") {
				t.Errorf("want one denial in:\n%s", output)
			}
		})
	}
}

func TestSelectorOmitsTheLabelsThatChange(t *testing.T) {
	p := pod{labels: map[string]string{"app": "cart"}}
	for _, name := range []string{"pod-template-hash", "batch.kubernetes.io/job-name", "topology.kubernetes.io/zone", "linkerd.io/workload-ns", "helm.sh/chart", "config-hash"} {
		p.labels[name] = "x"
	}
	if got := p.selector().MatchLabels; len(got) != 1 || got["app"] != "cart" {
		t.Errorf("got %v, want only app", got)
	}
}
