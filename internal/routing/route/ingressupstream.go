package route

import (
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// servicePortOf returns the cluster key of a backend without options. Its port is 0 if it is unknown.
func (x *ingressCompiler) servicePortOf(b expansion.Backend) key.Service {
	port, _ := x.port(b)
	return key.Service{Service: b.Service, Port: uint32(port)}
}

// hasTLSPolicy is also true for an invalid backend.
func (x *ingressCompiler) hasTLSPolicy(b expansion.Backend) bool {
	return !x.config.Clusters.Unverified(x.node, x.servicePortOf(b)).Unverified
}

func (x *ingressCompiler) selectsHTTP2(b expansion.Backend) bool {
	return x.config.Clusters.Port(x.node, x.servicePortOf(b)).Protocol == envoy.HTTP2
}

// applyProtocols adapts the rules to the HTTP versions of their backends. It marks those that cannot carry gRPC, and
// divides those whose requests need different versions, because a cluster has only one.
func (x *ingressCompiler) applyProtocols(rules []expansion.Rule) []expansion.Rule {
	list := make([]expansion.Rule, 0, len(rules))
	with := func(r expansion.Rule, use expansion.HTTP1Use, conditions ...envoyroute.HeaderMatch) expansion.Rule {
		r.Upstream.HTTP1 = use
		r.Headers = slices.Concat(r.Headers, conditions)
		return r
	}
	for _, r := range rules {
		selectsHTTP2 := slices.ContainsFunc(r.Backends, x.selectsHTTP2)
		r.Options.NoGRPC = !r.HTTP2 && !selectsHTTP2
		switch {
		case r.Upstream.HTTP1 == expansion.HTTP1ForUpgrades && selectsHTTP2:
			upgrade := envoyroute.HeaderMatch{Name: "upgrade", Value: ".+", Regex: true}
			list = append(list, with(r, expansion.HTTP1Always, upgrade), with(r, expansion.HTTP1Never))
		case r.Upstream.HTTP1 == expansion.HTTP1UnlessGRPC && selectsHTTP2:
			grpc := envoyroute.HeaderMatch{Name: "content-type", Value: "application/grpc([+;].*)?", Regex: true}
			list = append(list, with(r, expansion.HTTP1Never, grpc), with(r, expansion.HTTP1Always))
		default:
			list = append(list, r)
		}
	}
	return list
}

// ruleCluster returns the cluster for one backend of a rule.
func (x *ingressCompiler) ruleCluster(rule *expansion.Rule, b expansion.Backend) (key.Service, condition.Problem) {
	use := backend.Use{Forward: true}
	if rule.HTTP2 {
		use.Protocol = envoy.HTTP2
	}
	options := clustername.Options{ConnectTimeout: rule.Upstream.ConnectTimeout, HTTP1: rule.Upstream.HTTP1 == expansion.HTTP1Always && x.selectsHTTP2(b)}
	own := rule.Upstream.TLS
	if own == nil || x.hasTLSPolicy(b) {
		return x.cluster(b, rule.Traffic != nil && rule.Traffic.BackendTLS != nil, options, use)
	}
	why := own.Invalid
	switch {
	case why != "":
	case b.Service.Namespace != rule.Owner.Namespace:
		why = "a Service in another namespace cannot use the Secret; give it a BackendTLSPolicy"
	case own.VerifiedName == "" && x.config.Clusters.ForbidsUnverifiedTLS(x.node, x.gateway):
		why = x.unverifiedForbidden()
	default:
		options.TLS = own.SecretTLS
		return x.cluster(b, own.VerifiedName == "", options, use)
	}
	return key.Service{}, condition.Problemf(report.ReasonUnsupportedSetting, "%s", why)
}

func (x *ingressCompiler) unverifiedForbidden() string {
	return fmt.Sprintf("TLS without verification is not allowed, because spec.backends.allowUnverifiedTLS is false for Gateway %s", x.gateway)
}

// reportBackend records why the backend in a field is invalid. A problem with TLS belongs to the field that asks for it.
func (x *ingressCompiler) reportBackend(rule *expansion.Rule, field string, p condition.Problem) {
	switch {
	case p.Reason != report.ReasonUnsupportedSetting || rule.Upstream.TLS == nil:
		x.add(string(gatewayv1.RouteConditionResolvedRefs), p.At("%s", field))
	case rule.Owner != key.NameOf(x.key): // the message could name its objects
		x.report(condition.Problemf(p.Reason, "the TLS settings of another Ingress are unusable, so requests get 503").At("%s", field))
	default:
		x.report(condition.Problemf(p.Reason, "%s; until that is fixed, requests get 503", p.Message).At("%s", rule.Upstream.TLS.Field))
	}
}

// effectiveUpstream returns a rule's settings without those that have no effect on its backends.
func (x *ingressCompiler) effectiveUpstream(rule *expansion.Rule) expansion.Upstream {
	u := rule.Upstream
	if !slices.ContainsFunc(rule.Backends, x.selectsHTTP2) {
		u.HTTP1 = expansion.HTTP1Never
	}
	if !slices.ContainsFunc(rule.Backends, func(b expansion.Backend) bool { return !x.hasTLSPolicy(b) }) {
		u.TLS = nil
	}
	if u.Mirror == nil {
		return u
	}
	if _, why := x.resolveMirror(rule); !why.IsZero() {
		u.Mirror = nil
	}
	return u
}

// clusterIPCauses reports a backend that is reached through its endpoints although the Ingress asks for its cluster IP.
func (r *Routes) clusterIPCauses(c *incremental.Node, s key.Service, field string) []report.Cause {
	why := r.config.Clusters.Get(c, s).NoClusterIP
	if why == "" {
		return nil
	}
	p := condition.Problemf(report.ReasonBehaviorDiffers, "requests go to the endpoints of Service %s and not to its cluster IP, because %s", s.Service, why)
	return []report.Cause{{Path: field, Type: condition.Effective, Problem: p.At("%s", field)}}
}
