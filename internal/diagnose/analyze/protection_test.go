package analyze_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

const (
	envoyGatewayAPI = "gateway.envoyproxy.io/v1alpha1"
	istioSecurity   = "security.istio.io/v1beta1"
	istioNetworking = "networking.istio.io/v1alpha3"
	aetherAPI       = "config.aether.io/v1"
	twoListeners    = "listeners: [{name: http, protocol: HTTP, port: 80}, {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: tls}]}}]"
)

func targeting(kind, name string) string {
	name = strings.Replace(name, "/", ", sectionName: ", 1)
	return fmt.Sprintf("targetRefs: [{group: gateway.networking.k8s.io, kind: %s, name: %s}], ", kind, name)
}

func withMetadata(manifest, fields string) string {
	return strings.Replace(manifest, "metadata: {", "metadata: {"+fields+", ", 1)
}

func replacing(origin, manifest string) string {
	return withMetadata(manifest, `annotations: {config.aether.io/migrated-from: "`+origin+`"}`)
}

func oldGateway() string {
	return document(gatewayAPI, "GatewayClass", "eg", "controllerName: gateway.envoyproxy.io/gatewayclass-controller") +
		document(gatewayAPI, "Gateway", "old", "gatewayClassName: eg, "+twoListeners)
}

func shopRouteOn(parents string) string {
	return document(gatewayAPI, "HTTPRoute", "shop", "hostnames: [shop.example], parentRefs: ["+parents+`], rules: [
  {name: admin, matches: [{path: {value: /admin}}], backendRefs: [{name: shop, port: 80}]}, {name: rest, backendRefs: [{name: shop, port: 80}]}]`)
}

// expectLoss checks that some lost protection has the text in its message, or that none is lost if the text is empty.
func expectLoss(t *testing.T, list []analyze.Finding, text string) {
	t.Helper()
	found := slices.ContainsFunc(list, func(f analyze.Finding) bool {
		return f.Code == code.ProtectionLost && f.Severity == code.Error && strings.Contains(f.Message, text)
	})
	if found != (text != "") || slices.Contains(codes(list), code.Unreadable) || slices.Contains(codes(list), code.Unknown) {
		t.Errorf("want the loss %q, got %v", text, list)
	}
}

func TestAccessChecksAtGatewaysNeedAnEquivalent(t *testing.T) {
	security := func(name, spec string) string { return document(envoyGatewayAPI, "SecurityPolicy", name, spec) }
	auth := func(name, spec string) string { return document(aetherAPI, "AuthPolicy", name, spec) }
	const password, basic, office = "basicAuth: {users: {name: u}}", "basic: {secretRef: {name: u}}", "clientIP: {allow: [192.0.2.0/24]}"
	old, gateway, route, rule := targeting("Gateway", "old"), targeting("Gateway", "new"), targeting("HTTPRoute", "shop"), targeting("HTTPRoute", "shop/admin")
	onOld := security("p", old+password)
	extension := func(spec string) string { return document(envoyGatewayAPI, "EnvoyExtensionPolicy", "p", old+spec) }
	inspection := func(spec string) string {
		return replacing("envoy-gateway:EnvoyExtensionPolicy/default/p", document(aetherAPI, "InspectionPolicy", "i", gateway+spec))
	}
	coraza := func(engine string) string {
		return extension("dynamicModule: [{config: {directives: [SecRuleEngine " + engine + "]}}]")
	}
	const service = "processor: {backendRef: {name: shop, port: 80}"
	processor := extension("extProc: [{processingMode: {request: {}}}]")
	addresses := security("p", old+"authorization: {rules: [{action: Allow, principal: {clientCIDRs: [192.0.2.0/24]}}]}")
	for name, c := range map[string]struct{ manifests, lost string }{
		"other parent":            {onOld, "password check has no replacement for HTTPRoute/default/shop"},
		"listener":                {security("p", targeting("Gateway", "old/https")+password), "password"},
		"selector":                {security("p", "targetSelectors: [{kind: HTTPRoute, matchLabels: {owner: shop}}], "+password), "password"},
		"rule":                    {security("p", rule+password) + auth("a", targeting("HTTPRoute", "shop/rest")+basic), "password"},
		"public rule":             {onOld + auth("a", gateway+basic) + auth("b", rule+"public: true"), "password"},
		"other kind of check":     {onOld + auth("a", gateway+office), "password"},
		"alternative":             {onOld + auth("a", gateway+basic+", satisfy: Any, "+office), "password"},
		"rejected policy":         {onOld + auth("a", gateway+basic+", public: true"), "password"},
		"Secret without users":    {onOld + auth("a", gateway+basic) + "---\n{apiVersion: v1, kind: Secret, metadata: {name: u}}", "password"},
		"conflicted policy":       {onOld + auth("a", gateway+office) + auth("b", gateway+basic), "password"},
		"policy on old Gateway":   {onOld + auth("a", old+basic), "password"},
		"annotated public policy": {onOld + replacing("envoy-gateway:SecurityPolicy/default/p", auth("a", gateway+"public: true")), "password"},
		"merged original":         {onOld + security("q", route+"mergeType: StrategicMerge, cors: {}"), "password"},
		"all addresses":           {addresses + auth("a", gateway+"clientIP: {allow: [0.0.0.0/0]}"), "address"},
		"unknown field":           {security("p", route+"basicauth: {}"), "may check access"},
		"malformed":               {security("p", route+"authorization: deny"), "malformed"},
		"client certificates":     {document(envoyGatewayAPI, "ClientTrafficPolicy", "p", old+"tls: {clientValidation: {}}"), "certificate"},
		"extension":               {document(envoyGatewayAPI, "EnvoyExtensionPolicy", "p", old+"wasm: [{}]") + auth("a", gateway+basic), "extension"},
		"patch":                   {document(envoyGatewayAPI, "EnvoyPatchPolicy", "p", "targetRef: {kind: GatewayClass, name: eg}, jsonPatches: [{name: envoy.filters.http.rbac}]"), "extension"},
		"audited firewall":        {coraza("On") + inspection("firewall: {mode: Audit}"), "audits"},
		"disabled firewall":       {extension("wasm: [{config: text}]") + inspection("firewall: {mode: Disabled}"), "audits"},
		"disabled processor":      {processor + inspection("processor: {disabled: true}"), "skips"},
		"optional processor":      {processor + inspection(service+", failOpen: true}"), "fails open"},
		"processor of responses":  {processor + inspection(service+", request: None, response: Headers}"), "skips"},
		"Istio on a Gateway":      {document(istioSecurity, "AuthorizationPolicy", "p", old+"action: DENY, rules: [{}]"), "DENY"},

		"same check":       {manifests: onOld + auth("a", gateway+basic)},
		"same listener":    {manifests: security("p", targeting("Gateway", "old/https")+password) + auth("a", targeting("Gateway", "new/https")+basic)},
		"same rule":        {manifests: security("p", rule+password) + auth("a", rule+basic)},
		"binding":          {manifests: onOld + auth("a", gateway+basic+", binding: true") + auth("b", rule+"public: true")},
		"merged":           {manifests: onOld + auth("a", gateway+basic) + auth("b", route+office+", merge: true")},
		"exempt route":     {manifests: onOld + security("q", route+"authorization: {defaultAction: Allow}")},
		"listed addresses": {manifests: addresses + auth("a", route+office)},
		"same firewall":    {manifests: coraza("On") + inspection("firewall: {mode: Enforce}")},
		"same audit":       {manifests: coraza("DetectionOnly") + inspection("firewall: {mode: Audit}")},
		"same processor":   {manifests: processor + inspection(service+"}")},
		"unused processor": {manifests: extension("extProc: [{}]") + inspection("processor: {disabled: true}")},
		"harmless patch":   {manifests: document(envoyGatewayAPI, "EnvoyPatchPolicy", "p", old+"jsonPatches: [{name: compressor}]")},
	} {
		t.Run(name, func(t *testing.T) {
			base := oldGateway() + document(gatewayAPI, "Gateway", "new", "gatewayClassName: coxswain, "+twoListeners) + shopRouteOn("{name: old}, {name: new}")
			cfg := config(code.Anywhere)
			cfg.AssumeGatewayClass = true
			list := run(t, cfg, base+c.manifests)
			expectLoss(t, list, c.lost)
			if name == "same rule" && slices.Contains(codes(list), code.NoEffect) {
				t.Errorf("the replaced policy still has a warning: %v", list)
			}
		})
	}
}

func TestHostOfAnIstioGatewayKeepsItsChecks(t *testing.T) {
	istio := document(istioNetworking, "Gateway", "old", "selector: {istio: edge}, servers: [{hosts: ['*'], port: {number: 443, protocol: HTTPS}, tls: {mode: MUTUAL}}]") +
		document(istioNetworking, "VirtualService", "shop", "hosts: [shop.example], gateways: [old]") +
		withMetadata(document(istioSecurity, "AuthorizationPolicy", "p", "selector: {matchLabels: {istio: edge}}"), "namespace: istio-system")
	aether := document(gatewayAPI, "Gateway", "new", "gatewayClassName: coxswain, "+twoListeners) + shopRouteOn("{name: new}")
	list := run(t, config(code.Anywhere), istio+aether)
	expectLoss(t, list, "client certificate")
	expectLoss(t, list, "ALLOW policy")
	expectLoss(t, run(t, config(code.Anywhere), istio+strings.ReplaceAll(aether, "shop.example", "blog.example")), "")
}

func TestAccessChecksAtPodsNeedAnEquivalent(t *testing.T) {
	access := func(spec string) string { return document(aetherAPI, "AccessPolicy", "a", "podSelector: {}, "+spec) }
	authorization := func(spec string) string { return document(istioSecurity, "AuthorizationPolicy", "p", spec) }
	const web, fromWeb, origin = "selector: {matchLabels: {app: web}}, ", "rules: [{action: Allow, from: [{namespace: web}]}]", "istio:AuthorizationPolicy/default/p"
	strict := withMetadata(document(istioSecurity, "PeerAuthentication", "p", "mtls: {mode: STRICT}"), "namespace: istio-system")
	registry := "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: istio, namespace: istio-system}, data: {mesh: 'outboundTrafficPolicy: {mode: REGISTRY_ONLY}'}}\n"
	server := document("policy.linkerd.io/v1beta1", "Server", "p", "podSelector: {matchLabels: {app: web}}, port: 80")
	for name, c := range map[string]struct{ manifests, lost string }{
		"deny all":          {authorization(""), "ALLOW policy"},
		"audit mode":        {authorization("") + replacing(origin, access("mode: Audit")), "ALLOW policy"},
		"unrelated callers": {authorization(web) + access(fromWeb), "annotation"},
		"no Deny rule":      {authorization("action: DENY, rules: [{}]") + replacing(origin, access(fromWeb)), "no Deny"},
		"Service":           {authorization("targetRefs: [{kind: Service, name: web}]"), "ALLOW policy"},
		"tokens":            {document(istioSecurity, "RequestAuthentication", "p", web+"jwtRules: [{issuer: a}]"), "token"},
		"strict mesh":       {strict, "mutual TLS"},
		"open port":         {strict + access("plaintextPorts: [{port: 80}]"), "opens port 80"},
		"strict port":       {document(istioSecurity, "PeerAuthentication", "p", web+"portLevelMtls: {80: {mode: STRICT}}"), "mutual TLS"},
		"registry":          {registry + document(aetherAPI, "EgressPolicy", "a", "podSelector: {}, mode: Audit"), "outside destinations"},
		"Sidecar":           {document(istioNetworking, "Sidecar", "p", "outboundTrafficPolicy: {mode: REGISTRY_ONLY}"), "outside destinations"},
		"filter":            {document(istioNetworking, "EnvoyFilter", "p", "configPatches: [{patch: {value: {name: ext_authz}}}]"), "extension"},
		"Server":            {server + access(fromWeb), "Linkerd's authorization"},
		"default of a pod":  {withMetadata(document("v1", "Pod", "web", "containers: [{name: a}]"), "annotations: {config.linkerd.io/default-inbound-policy: deny}"), "default policy deny"},

		"isolated":             {manifests: authorization("") + server + strict + access("")},
		"annotated":            {manifests: authorization(web) + replacing(origin, access(fromWeb))},
		"allow all":            {manifests: authorization("rules: [{}]")},
		"dry run":              {manifests: withMetadata(authorization(""), "annotations: {istio.io/dry-run: 'true'}")},
		"permissive namespace": {manifests: strict + document(istioSecurity, "PeerAuthentication", "p", "mtls: {mode: PERMISSIVE}")},
		"restricted egress":    {manifests: registry + document(aetherAPI, "EgressPolicy", "a", "podSelector: {}")},
	} {
		t.Run(name, func(t *testing.T) {
			const managed = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {aether.io/managed: 'true'}}}\n"
			expectLoss(t, run(t, config(code.Anywhere), managed+document("v1", "Namespace", "istio-system", "")+c.manifests), c.lost)
		})
	}
}

func anAssumedGatewayClass(t *testing.T) []analyze.Finding {
	t.Helper()
	manifests := oldGateway() + shopRouteOn("{name: old}") + document(envoyGatewayAPI, "SecurityPolicy", "p", targeting("Gateway", "old")+"oidc: {}")
	c := config(code.Anywhere)
	expectLoss(t, run(t, c, manifests), "")
	c.AssumeGatewayClass = true
	list := run(t, c, manifests)
	expectLoss(t, list, "login")
	return list
}

func unlistedSecurityPolicies(t *testing.T) []analyze.Finding {
	t.Helper()
	c := config(code.Complete)
	c.Unlisted = map[object.Kind]string{"SecurityPolicy.gateway.envoyproxy.io": "forbidden"}
	return run(t, c, oldGateway())
}

func TestWrongRouteKindIsNotBlamedOnTheNamespace(t *testing.T) {
	list := run(t, config(code.Anywhere), document(gatewayAPI, "Gateway", "db", `gatewayClassName: coxswain, listeners: [{name: db, protocol: TLS, port: 5432,
  tls: {mode: Terminate, certificateRefs: [{name: tls}]}, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {a: b}}}}}]`)+
		document(gatewayAPI, "TCPRoute", "db", "parentRefs: [{name: db}], rules: [{backendRefs: [{name: db, port: 5432}]}]"))
	i := slices.IndexFunc(list, func(f analyze.Finding) bool { return f.Code == "AET2002" })
	if i < 0 || list[i].Severity != code.Error || strings.Contains(list[i].Message, "namespace") {
		t.Errorf("got %v", list)
	}
}

func TestChecksThatTheInputLeavesOpenAreUnknown(t *testing.T) {
	const origin = "envoy-gateway:SecurityPolicy/default/p"
	password := document(envoyGatewayAPI, "SecurityPolicy", "p", targeting("Gateway", "old")+"basicAuth: {users: {name: u}}")
	moved := shopRouteOn("{name: new}")
	settings := func(text string) string {
		return "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: envoy-gateway-config}, data: {envoy-gateway.yaml: '" + text + "'}}\n"
	}
	for name, c := range map[string]struct {
		manifests string
		unknown   bool
	}{
		"replaced parent":     {password + moved, true},
		"extension server":    {moved + settings("extensionManager: {service: {}}"), true},
		"no extension server": {moved + settings("provider: {type: Kubernetes}"), false},
		"both parents":        {password + shopRouteOn("{name: old}, {name: new}"), false},
		"reviewed route":      {password + replacing(origin, moved), false},
		"same check":          {password + moved + document(aetherAPI, "AuthPolicy", "a", targeting("Gateway", "new")+"basic: {secretRef: {name: u}}"), false},
	} {
		list := run(t, config(code.Anywhere), oldGateway()+document(gatewayAPI, "Gateway", "new", "gatewayClassName: coxswain, "+twoListeners)+c.manifests)
		if slices.Contains(codes(list), code.ProtectionUnknown) != c.unknown {
			t.Errorf("%s: got %v", name, list)
		}
	}
}

func aPolicyThatAwaitsItsNamespace(t *testing.T) []analyze.Finding {
	t.Helper()
	policy := replacing("istio:AuthorizationPolicy/default/p", document(aetherAPI, "AccessPolicy", "a", "podSelector: {}"))
	const namespace = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: default}}\n"
	unprotected := run(t, config(code.Anywhere), policy+namespace)
	waiting := run(t, config(code.Anywhere), policy+withMetadata(namespace, "labels: {istio-injection: enabled}"))
	if !slices.Contains(codes(unprotected), code.AccessNoEffect) || slices.Contains(codes(waiting), code.AccessNoEffect) {
		t.Errorf("in no mesh: %v\nin Istio: %v", unprotected, waiting)
	}
	return waiting
}

func TestAConvertedPolicyDoesNotWaitWithoutItsOriginal(t *testing.T) {
	converted := replacing("istio:AuthorizationPolicy/default/p", document(aetherAPI, "AccessPolicy", "a", "podSelector: {}")) +
		"---\n{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {istio-injection: enabled}}}\n"
	for original, want := range map[string]code.ID{"": code.AccessNoEffect, document(istioSecurity, "AuthorizationPolicy", "p", ""): code.AwaitsMesh} {
		list := run(t, config(code.Cluster), converted+original)
		if !slices.Contains(codes(list), want) {
			t.Errorf("with the original %q, want %s: %v", original, want, list)
		}
	}
}

func TestOnlySidecarsLoseATokenCheck(t *testing.T) {
	tokens := document(istioSecurity, "RequestAuthentication", "p", "jwtRules: [{issuer: a}]") +
		"---\n{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {aether.io/managed: 'true', istio.io/dataplane-mode: none}}}\n"
	for own, lost := range map[string]string{"": "", "istio.io/rev: stable": "token", "istio.io/rev: stable, sidecar.istio.io/inject: 'false'": ""} {
		pod := "---\n{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {" + own + "}}, spec: {containers: [{name: a, ports: [{containerPort: 80}]}]}}\n"
		expectLoss(t, run(t, config(code.Anywhere), tokens+pod), lost)
	}
}
