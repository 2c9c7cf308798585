package analyze

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// ProxyAccount returns the ServiceAccount of a Gateway's proxies, or false if it has none.
func (t *Translation) ProxyAccount(gateway key.Name) (key.Name, bool) {
	for _, need := range t.analysis.statuses[gateway.Object(object.Gateway)].Requirements {
		if account, is := t.analysis.proxyAccount(need.Scope); is {
			return account, true
		}
	}
	return key.Name{}, false
}

// proxyAccount returns the ServiceAccount of a scope's gateway proxies.
func (a *analysis) proxyAccount(s scope.Scope) (key.Name, bool) {
	namespace, name, _ := s.GatewayName()
	if gw, is := a.objects[object.Key{Kind: object.Gateway, Namespace: namespace, Name: name}].(*gatewayv1.Gateway); is {
		return key.Name{Namespace: namespace, Name: infra.ServiceAccountName(key.Name{Namespace: namespace, Name: name}, string(gw.Spec.GatewayClassName))}, true
	}
	return key.Name{Namespace: a.c.ReleaseNamespace, Name: infra.SharedProxyAccount}, s.IsSharedPool()
}

// gatewayBackends returns the references to TCP ports of Services, with the proxies that call them.
func (a *analysis) gatewayBackends() (list []meshcheck.Backend) {
	for _, ref := range a.refs {
		callsTCP := ref.To.Kind == object.Service && !ref.Parent && !ref.UDP
		if !callsTCP || a.documents[ref.From] == nil {
			continue
		}
		b := meshcheck.Backend{From: ref.From, To: ref.To, Path: ref.Path}
		for _, need := range a.statuses[ref.From].Requirements {
			if proxies, is := a.proxyAccount(need.Scope); is {
				b.Proxies = append(b.Proxies, proxies)
			}
		}
		list = append(list, b)
	}
	return list
}
