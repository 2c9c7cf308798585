package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

const gatewayAPI = "gateway.networking.k8s.io/v1"

func document(apiVersion, kind, name, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: %s, kind: %s, metadata: {name: %s, labels: {owner: %[3]s}}, spec: {%s}}\n", apiVersion, kind, name, spec)
}

// stack returns a class, Gateway, ListenerSet and route of one name, whose backend has that name too.
func stack(name, controller string) string {
	return strings.ReplaceAll(document(gatewayAPI, "GatewayClass", name, "controllerName: "+controller)+
		document(gatewayAPI, "Gateway", name, "gatewayClassName: NAME, allowedListeners: {namespaces: {from: Same}}, listeners: [{name: a, protocol: HTTP, port: 80}]")+
		document(gatewayAPI, "ListenerSet", name, "parentRef: {name: NAME}, listeners: [{name: b, protocol: HTTP, port: 81}]")+
		document(gatewayAPI, "HTTPRoute", name, "parentRefs: [{kind: ListenerSet, name: NAME}], rules: [{backendRefs: [{name: NAME, port: 80}]}]"), "NAME", name)
}

func ineffective(list []analyze.Finding) string {
	var out []string
	for _, f := range list {
		if f.Code == code.NoEffect && f.Severity == code.Warning {
			out = append(out, f.Path+" "+strings.Join(f.Affects, ","))
		}
	}
	return strings.Join(out, "; ")
}

func TestObjectsWithoutEffectAreWarnings(t *testing.T) {
	policy := func(spec string) string { return document("example.com/v1", "LoginPolicy", "p", spec) }
	const route, gateway = " HTTPRoute/default/ours", " Gateway/default/ours"
	for name, c := range map[string]struct{ manifest, want string }{
		"route":                  {policy("targetRefs: [{kind: HTTPRoute, name: theirs}, {kind: HTTPRoute, name: ours}]"), "spec.targetRefs[1]" + route},
		"Gateway":                {policy("targetRef: {group: gateway.networking.k8s.io, kind: Gateway, name: ours}"), "spec.targetRef" + gateway},
		"class":                  {policy("targetRef: {kind: GatewayClass, name: ours}"), "spec.targetRef GatewayClass/ours"},
		"ListenerSet":            {policy("targetRef: {kind: ListenerSet, name: ours}"), "spec.targetRef ListenerSet/default/ours"},
		"Service":                {policy("targetRef: {kind: Service, name: ours}"), "spec.targetRef" + route},
		"selector":               {policy("targetSelectors: [{kind: HTTPRoute, matchExpressions: [{key: owner, operator: Exists}]}]"), "spec.targetSelectors[0]" + route},
		"other route kind":       {document("example.com/v1", "SCTPRoute", "p", "parentRefs: [{name: ours}]"), "spec.parentRefs[0]" + gateway},
		"XListenerSet":           {document("gateway.networking.x-k8s.io/v1alpha1", "XListenerSet", "p", "parentRef: {name: ours}"), "spec.parentRef" + gateway},
		"route in wrong group":   {document("v1", "HTTPRoute", "ours", "parentRefs: [{name: ours}]"), "spec.parentRefs[0]" + gateway},
		"Gateway in wrong group": {document("networking.k8s.io/v1", "Gateway", "p", "gatewayClassName: ours"), "spec.gatewayClassName GatewayClass/ours"},
		"nested typed list":      {"---\n{apiVersion: v1, kind: List, items: [{apiVersion: example.com/v1, kind: LoginPolicyList, items: [{spec: {targetRef: {kind: Gateway, name: ours}}}]}]}", "spec.targetRef" + gateway},
		"TLS policy on a route":  {document(gatewayAPI, "BackendTLSPolicy", "p", "targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: ours}], validation: {hostname: a.example, wellKnownCACertificates: System}"), "spec.targetRefs[0]" + route},

		"another controller": {manifest: policy("targetRefs: [{kind: Gateway, name: theirs}, {kind: Service, name: theirs}, {kind: GatewayClass, name: theirs}]")},
		"other labels":       {manifest: policy("targetSelectors: [{kind: Gateway, matchLabels: {owner: theirs}}]")},
		"another namespace":  {manifest: policy("targetRef: {kind: Gateway, name: ours, namespace: other}") + "---\n{apiVersion: " + gatewayAPI + ", kind: Gateway, metadata: {name: ours, namespace: other}, spec: {gatewayClassName: theirs, listeners: [{name: a, protocol: HTTP, port: 80}]}}"},
		"another group":      {manifest: policy("targetRef: {group: networking.istio.io, kind: Gateway, name: ours}")},
		"malformed targets":  {manifest: policy("targetRef: ours, targetRefs: [1, null, {name: []}]")},
		"autoscaler":         {manifest: document("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", "p", "targetRef: {kind: Deployment, name: ours}")},
		"mesh policy":        {manifest: document("security.istio.io/v1", "AuthorizationPolicy", "p", "targetRefs: [{kind: Service, name: ours}]")},
		"DNS records":        {manifest: document("kuadrant.io/v1", "DNSPolicy", "p", "targetRef: {kind: Gateway, name: ours}")},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := config(code.Anywhere)
			manifests := stack("ours", cfg.ControllerName) + stack("theirs", "example.com/other") + c.manifest
			got := []string{ineffective(run(t, cfg, manifests)), ineffective(analyze.Warnings(cfg, read(t, manifests)))}
			if diff := cmp.Diff([]string{c.want, c.want}, got); diff != "" {
				t.Errorf("Run and Warnings (-want +got):\n%s", diff)
			}
		})
	}
}

func TestPolicyOnRouteWhoseGatewayIsNotInTheInput(t *testing.T) {
	manifests := document(gatewayAPI, "HTTPRoute", "shop", "parentRefs: [{name: web}]") +
		document("example.com/v1", "LoginPolicy", "p", "targetRef: {kind: HTTPRoute, name: shop}")
	for scope, want := range map[code.Scope]string{code.Anywhere: "spec.targetRef HTTPRoute/default/shop", code.Complete: ""} {
		if got := ineffective(run(t, config(scope), manifests)); got != want {
			t.Errorf("scope %q: got %q, want %q", scope, got, want)
		}
	}
}

func TestPolicyWhoseTargetIsNotInTheInput(t *testing.T) {
	for spec, assumed := range map[string]bool{
		"targetRef: {kind: Gateway, name: web}":                     true,
		"targetRefs: [{kind: GRPCRoute, name: shop}]":               true,
		"targetSelectors: [{kind: HTTPRoute, matchLabels: {a: b}}]": true,
		"targetRef: {kind: Service, name: shop}":                    false,
		"targetRef: {kind: Deployment, name: shop}":                 false,
	} {
		policy := document("example.com/v1", "LoginPolicy", "p", spec)
		list := run(t, config(code.Anywhere), policy)
		if len(list) != 1 || (ineffective(list) != "") != assumed || strings.Contains(list[0].Message, "assumed to be Aether's") != assumed {
			t.Errorf("%s: got %v, want a warning: %t", spec, list, assumed)
		}
		if got := ineffective(run(t, config(code.Complete), policy)); got != "" {
			t.Errorf("%s: complete input got a warning for %s", spec, got)
		}
	}
}
