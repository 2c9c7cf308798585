package route

import (
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/check"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// resolvedMirror is a mirror with its cluster. Either service or host is set.
type resolvedMirror struct {
	envoyroute.Mirror
	service key.Service
	host    *resource.Resource
}

// addMirrors gives each match the mirror of its rule, and returns the clusters for hosts without a Service. A match
// with an unusable mirror is served without it.
func (x *ingressCompiler) addMirrors(rules []expansion.Rule, set *httprule.Set, b *binding) (hosts []*resource.Resource) {
	for i := range rules {
		rule, wanted := &rules[i], rules[i].Upstream.Mirror
		if wanted == nil || len(set.Matches[i].Backends) == 0 {
			continue
		}
		m, why := x.resolveMirror(rule)
		if !why.IsZero() {
			x.reportMirror(rule, mirrorProblem("requests are not mirrored: %s", why.Message).With(why.Fault))
			continue
		}
		if name, _, _ := strings.Cut(m.Host, ":"); m.Host != wanted.Host && !strings.EqualFold(name, wanted.Host) {
			x.reportMirror(rule, mirrorProblem("copies have the Host %s and not %s, because that header selects an external destination", m.Host, wanted.Host))
		}
		set.Matches[i].Mirrors = []envoyroute.Mirror{m.Mirror}
		switch {
		case m.host == nil && !slices.Contains(set.Backends, m.service):
			set.Backends = append(set.Backends, m.service)
			b.Compiled.Referenced = append(b.Compiled.Referenced, m.service.Base())
		case m.host != nil && !slices.ContainsFunc(hosts, func(o *resource.Resource) bool { return o.Name == m.host.Name }):
			hosts = append(hosts, m.host)
		}
	}
	return hosts
}

func mirrorProblem(format string, args ...any) condition.Problem {
	return condition.Problemf(report.ReasonBehaviorDiffers, format, args...)
}

// reportMirror records a finding, unless the mirror belongs to another Ingress.
func (x *ingressCompiler) reportMirror(rule *expansion.Rule, p condition.Problem) {
	if rule.Owner == key.NameOf(x.key) {
		x.report(p.At("%s", rule.Upstream.Mirror.Field))
	}
}

func (x *ingressCompiler) resolveMirror(rule *expansion.Rule) (out resolvedMirror, why condition.Problem) {
	m := rule.Upstream.Mirror
	if m.Service == (key.Name{}) {
		out, why = x.mirrorToHost(m)
	} else {
		out, why = x.mirrorToService(m, rule.Owner)
	}
	if !why.IsZero() {
		return out, why
	}
	unverified := out.service.Unverified || out.host != nil && m.TLS
	if unverified && x.config.Clusters.ForbidsUnverifiedTLS(x.node, x.gateway) {
		return out, mirrorProblem("%s", x.unverifiedForbidden())
	}
	out.PerMillion = envoyroute.Million
	sample := envoy.Route{Name: "rule", Filters: envoyroute.Filters{Mirrors: []envoyroute.Mirror{out.Mirror}}}
	if err := sample.ValidateFields(); err != nil {
		return out, mirrorProblem("%v", check.RelativeTo(envoyroute.MirrorField, err))
	}
	return out, condition.Problem{}
}

func (x *ingressCompiler) mirrorToHost(m *expansion.Mirror) (resolvedMirror, condition.Problem) {
	if p := x.config.Clusters.CheckHost(x.node, x.gateway, m.Hostname, cluster.UseDNSName); !p.IsZero() {
		return resolvedMirror{}, p
	}
	host, err := x.config.Clusters.MirrorHost(m.Hostname, uint32(m.Port), m.TLS)
	if err != nil {
		return resolvedMirror{}, mirrorProblem("%v", err)
	}
	return resolvedMirror{Mirror: envoyroute.Mirror{Cluster: host.Name.Name, Host: authority(m.Hostname, m.Port, m.TLS)}, host: host}, condition.Problem{}
}

// mirrorToService requires a ReferenceGrant for another namespace, because a copy has any method, path and body,
// and arrives with the proxy's identity.
func (x *ingressCompiler) mirrorToService(m *expansion.Mirror, owner key.Name) (resolvedMirror, condition.Problem) {
	from := cluster.Referrer{Group: networkingv1.GroupName, Key: owner.Object(object.Ingress)}
	ref := &gatewayv1.BackendObjectReference{Namespace: new(gatewayv1.Namespace(m.Service.Namespace)), Name: gatewayv1.ObjectName(m.Service.Name), Port: &m.Port}
	port, p := x.config.Clusters.Reference(x.node, from, ref, owner.Namespace)
	if !p.IsZero() {
		return resolvedMirror{}, p
	}
	s, p := x.cluster(m.Backend, m.TLS, clustername.Options{}, backend.Use{Fetch: true})
	if !p.IsZero() {
		return resolvedMirror{}, p
	}
	host := m.Host
	if s.Lookup {
		host = authority(x.config.Clusters.Port(x.node, port).External.Host, m.Port, m.TLS || x.hasTLSPolicy(m.Backend))
	}
	return resolvedMirror{Mirror: envoyroute.Mirror{Cluster: s.Cluster(), Host: host}, service: s}, condition.Problem{}
}

// authority omits the default port of the scheme.
func authority(host string, port int32, secure bool) string {
	if secure && port == 443 || !secure && port == 80 {
		return host
	}
	return fmt.Sprintf("%s:%d", host, port)
}
