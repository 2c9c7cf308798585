// Package standard expands Ingresses as the Kubernetes specification defines them, without annotations.
package standard

import (
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

type expander struct {
	ingress  *networkingv1.Ingress
	class    *expansion.Class
	findings []condition.Problem
	denied   bool
}

// New returns the expander of an Ingress. If one of the findings has the reason UnsupportedSetting, all its paths
// answer 503.
func New(o *networkingv1.Ingress, class *expansion.Class, findings []condition.Problem) expansion.Expander {
	denied := slices.ContainsFunc(findings, func(p condition.Problem) bool { return p.Reason == report.ReasonUnsupportedSetting })
	return &expander{ingress: o, class: class, findings: findings, denied: denied}
}

func (e *expander) Findings() []condition.Problem { return e.findings }

func (e *expander) Hosts() (hosts []expansion.Host) {
	seen := map[string]bool{}
	add := func(name, field string) {
		if !seen[name] {
			seen[name], hosts = true, append(hosts, expansion.Host{Name: name, Field: field, TLS: e.tls(name)})
		}
	}
	for i, r := range e.ingress.Spec.Rules {
		add(expansion.HostName(r.Host), fmt.Sprintf("spec.rules[%d].host", i))
	}
	if e.ingress.Spec.DefaultBackend != nil {
		add(hostname.Any, "spec.defaultBackend")
	}
	if seen[hostname.Any] { // the rules without a host also serve those that only have a certificate
		for i, entry := range e.ingress.Spec.TLS {
			for j, name := range entry.Hosts {
				add(expansion.HostName(name), fmt.Sprintf("spec.tls[%d].hosts[%d]", i, j))
			}
		}
	}
	return hosts
}

// tls prefers the entries that list a host to those that list none.
func (e *expander) tls(host string) (out expansion.TLS) {
	if host == hostname.Any {
		return out
	}
	var unlisted []expansion.Secret
	for i, entry := range e.ingress.Spec.TLS {
		s := expansion.Secret{Name: key.Name{Namespace: e.ingress.Namespace, Name: entry.SecretName}, Field: fmt.Sprintf("spec.tls[%d].secretName", i)}
		switch s.Listed = slices.ContainsFunc(entry.Hosts, func(name string) bool { return expansion.Covers(strings.ToLower(name), host) }); {
		case entry.SecretName == "":
			out.Declared = out.Declared || s.Listed
		case s.Listed:
			s.AnyName = true
			out.Secrets = append(out.Secrets, s)
		case len(entry.Hosts) == 0:
			unlisted = append(unlisted, s)
		}
	}
	out.Secrets = append(out.Secrets, unlisted...)
	out.Declared = out.Declared || len(out.Secrets) > 0
	return out
}

func (e *expander) Rules(at expansion.Site) (rules []expansion.Rule) {
	named := false
	for i, r := range e.ingress.Spec.Rules {
		if expansion.HostName(r.Host) != at.Host {
			continue
		}
		if named = true; r.HTTP == nil {
			continue
		}
		for j := range r.HTTP.Paths {
			if rule, valid := e.path(expansion.PathName(i, j), &r.HTTP.Paths[j]); valid {
				rules = append(rules, rule)
			}
		}
	}
	if rule, exists := e.defaultRule(at.Host); exists && (named || at.Host == hostname.Any) {
		rules = append(rules, rule)
	}
	for i := range rules {
		rules[i].Headers = expansion.OneLabel(at.Host)
	}
	return rules
}

func (e *expander) path(name string, p *networkingv1.HTTPIngressPath) (expansion.Rule, bool) {
	rule := expansion.Rule{Name: name, Path: route.PathMatch{Value: route.NormalPath(p.Path)}}
	if ptr.Deref(p.PathType, "") == networkingv1.PathTypeExact {
		rule.Path.Kind = route.PathExact
	}
	field := expansion.FieldOf(name)
	if (route.Route{Name: name, Path: rule.Path}).Validate() != nil {
		e.report(report.ReasonSettingIgnored, field+".path", "no request has the path %q; it must start with / and not contain ? or #", p.Path)
		return rule, false
	}
	rule.Rank = expansion.RankOf(rule.Path)
	e.forward(&rule, &p.Backend, field+".backend")
	return rule, true
}

// defaultRule returns the rule for unmatched requests. The default backend of an Ingress precedes that of its class.
func (e *expander) defaultRule(host string) (expansion.Rule, bool) {
	rule := expansion.Rule{Name: expansion.DefaultRule, Rank: httprule.Rank{expansion.DefaultClass}}
	if own := e.ingress.Spec.DefaultBackend; own != nil {
		if e.forward(&rule, own, "spec.defaultBackend"); len(e.ingress.Spec.Rules) == 0 {
			rule.Rank[1] = 1 // on unknown hosts, it precedes those of the Ingresses that have hosts of their own
		}
		return rule, true
	}
	b, exists := e.class.DefaultBackend()
	rule.Backends, rule.Rank[1] = []expansion.Backend{b}, -1
	return rule, exists && host != hostname.Any
}

func (e *expander) forward(rule *expansion.Rule, to *networkingv1.IngressBackend, field string) {
	switch b, isService := expansion.BackendOf(e.ingress.Namespace, to, field); {
	case !isService:
		e.report(report.ReasonUnsupportedSetting, field+".resource", "only Services are supported, so its requests get 503")
	case !e.denied:
		rule.Backends = []expansion.Backend{b}
	}
}

func (e *expander) report(reason, field, format string, args ...any) {
	e.findings = append(e.findings, condition.Problemf(reason, format, args...).At("%s", field))
}
