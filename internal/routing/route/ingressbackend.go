package route

import (
	"cmp"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// crlKey is the entry of a Secret that lists revoked certificates.
const crlKey = "ca.crl"

func (x *ingressCompiler) env() expansion.Env {
	clusters := x.config.Clusters
	return expansion.Env{
		Port: x.port, Headers: x.headers, MatchesClientAddress: x.parent.HTTP.SetsClientAddress(),
		Exists: func(n key.Name) bool {
			_, exists := store.Get[*corev1.Service](x.config.Entries, x.node, n.Object(object.Service))
			return exists
		},
		Serves: func(b expansion.Backend) bool {
			s, problem := x.cluster(b, true, clustername.Options{}, backend.Use{Forward: true})
			return problem.IsZero() && clusters.HasEndpoints(x.node, s)
		},
		HasTLSPolicy: x.hasTLSPolicy,
		CAProblem: func(n key.Name) string {
			k := n.Object(object.Secret)
			if s, exists := store.Get[*corev1.Secret](x.config.Entries, x.node, k); exists && len(s.Data[crlKey]) > 0 {
				return "has the entry " + crlKey + ", but revocation lists are not supported"
			}
			return x.config.Credentials.Bundle(x.node, k).Problem
		},
		RequestBuffer:      func() uint64 { return clusters.RequestBuffer(x.node, x.gateway) },
		ResponseHeadersKiB: func() uint32 { return clusters.ResponseHeadersKiB(x.node, x.gateway) },
	}
}

// headers implements [expansion.Env.Headers].
func (x *ingressCompiler) headers(n key.Name) (map[string]string, error) {
	k := n.Object(object.ConfigMap)
	if o, exists := store.Get[*corev1.ConfigMap](x.config.Entries, x.node, k); exists {
		return expansion.HeadersOf(o)
	}
	if why := x.config.Entries.Rejection(x.node, k); why != "" {
		return nil, errors.New("is rejected: " + why)
	}
	return nil, errors.New("does not exist")
}

// port returns the number of a backend's port.
func (x *ingressCompiler) port(b expansion.Backend) (int32, condition.Problem) {
	if b.Ungranted {
		return 0, condition.Problemf(gatewayv1.RouteReasonRefNotPermitted, "the defaultBackend of the class needs a ReferenceGrant from its IngressParameters to Service %s", b.Service)
	}
	if b.Port != 0 && !b.OrTarget {
		return b.Port, condition.Problem{}
	}
	s, exists := store.Get[*corev1.Service](x.config.Entries, x.node, b.Service.Object(object.Service))
	if exists {
		if i := slices.IndexFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return selectsPort(b, p) }); i >= 0 {
			return s.Spec.Ports[i].Port, condition.Problem{}
		}
	}
	switch {
	case b.Port != 0: // its cluster reports what is missing
		return b.Port, condition.Problem{}
	case !exists:
		return 0, backend.NoService(b.Service)
	}
	return 0, backend.NoNamedPort(b.Service, b.PortName)
}

func selectsPort(b expansion.Backend, p corev1.ServicePort) bool {
	switch {
	case cmp.Or(p.Protocol, corev1.ProtocolTCP) != corev1.ProtocolTCP:
		return false
	case b.Port != 0:
		return p.Port == b.Port || b.OrTarget && p.TargetPort.IntVal == b.Port
	}
	return b.PortName == "" || p.Name == b.PortName || b.OrTarget && p.TargetPort.StrVal == b.PortName
}

// cluster returns the cluster of a backend. It is zero if the port is unknown.
func (x *ingressCompiler) cluster(b expansion.Backend, unverified bool, options clustername.Options, use backend.Use) (key.Service, condition.Problem) {
	port, problem := x.port(b)
	if !problem.IsZero() {
		return key.Service{}, problem
	}
	s := key.Service{Service: b.Service, Port: uint32(port)}
	options.ClusterIP = b.ClusterIP
	options.TargetPort = b.OrTarget && x.config.Clusters.Port(x.node, s).TargetPort != 0
	s.Suffix = options.Suffix()
	if unverified {
		s = x.config.Clusters.Unverified(x.node, s)
	}
	return x.config.Clusters.Select(x.node, s, x.gateway, use)
}

func (x *ingressCompiler) streamCluster(b expansion.Backend) (key.Service, condition.Problem) {
	port, problem := x.port(b)
	if !problem.IsZero() {
		return key.Service{}, problem
	}
	return x.config.Clusters.Select(x.node, key.Service{Service: b.Service, Port: uint32(port), Traffic: key.Stream}, x.gateway, backend.Use{Protocol: envoy.TCP})
}

// backends resolves the backends of a rule, and adds them to its set and to the binding. An invalid backend keeps
// its share of the requests.
func (x *ingressCompiler) backends(rule *expansion.Rule, set *httprule.Set, to *binding) (list []envoy.WeightedBackend) {
	for _, b := range rule.Backends {
		field := cmp.Or(b.Field, expansion.FieldOf(rule.Name))
		s, problem := x.ruleCluster(rule, b)
		if s != (key.Service{}) && !slices.Contains(to.Compiled.Referenced, s.Base()) {
			to.Compiled.Referenced = append(to.Compiled.Referenced, s.Base())
		}
		if !problem.IsZero() {
			x.reportBackend(rule, field, problem)
			list = append(list, envoy.WeightedBackend{Weight: b.Weight})
			continue
		}
		if list = append(list, envoy.WeightedBackend{Cluster: s.Cluster(), Weight: b.Weight}); !slices.Contains(set.Backends, s) {
			set.Backends = append(set.Backends, s)
		}
		if b.Weight > 0 && !slices.Contains(to.Compiled.Weighted, s) {
			to.Compiled.Weighted, to.Ingress.Fields = append(to.Compiled.Weighted, s), append(to.Ingress.Fields, field)
		}
	}
	return list
}
