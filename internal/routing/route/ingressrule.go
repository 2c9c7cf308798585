package route

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/routepolicy"
)

// ingressCompiler converts the expansion of one Ingress into matches.
type ingressCompiler struct {
	*Routes
	node     *incremental.Node
	key      object.Key
	created  int64
	gateway  key.Name
	parent   Parent
	expander expansion.Expander
	causes   []report.Cause
	reported map[report.Cause]bool
	called   []key.Service
}

func (p ingressParents) newCompiler(c *incremental.Node, o *networkingv1.Ingress, gw key.Name, parent Parent) *ingressCompiler {
	x := &ingressCompiler{
		Routes: p.Routes, node: c, key: object.Key{Kind: object.Ingress, Namespace: o.Namespace, Name: o.Name}, created: o.CreationTimestamp.Unix(),
		gateway: gw, parent: parent, reported: map[report.Cause]bool{},
	}
	x.expander = p.config.Ingresses.Expander(c, o, x.env())
	return x
}

// maxCauses limits the findings of one Ingress. Those that make requests fail have a limit of their own.
const maxCauses = 64

// report records a finding of the expansion.
func (x *ingressCompiler) report(p condition.Problem) {
	if p.Reason == report.ReasonUnsupportedSetting {
		x.add(string(gatewayv1.RouteConditionPartiallyInvalid), p)
	} else if len(x.causes) < maxCauses {
		x.add(condition.Effective, p)
	}
}

func (x *ingressCompiler) add(conditionType string, p condition.Problem) {
	if cause := (report.Cause{Path: p.Field, Type: conditionType, Problem: p}); !x.reported[cause] && len(x.causes) < 2*maxCauses {
		x.reported[cause], x.causes = true, append(x.causes, cause)
	}
}

// compile returns the rules of a virtual host with their policies applied, and adds their backends to the binding.
func (x *ingressCompiler) compile(site IngressSite, b *binding) listenerRules {
	var out routepolicy.Rules
	final := false
	var list []expansion.Rule
	for _, h := range site.Of {
		var hostnames []string
		if h.Name != hostname.Any {
			hostnames = []string{h.Name}
		}
		for _, rule := range x.applyProtocols(x.rules(site, h, false)) {
			m := x.match(&rule, len(list), &out.Set, b)
			if rule.Name != expansion.DefaultRule && rule.Name != expansion.AliasRule {
				m.Hostnames = hostnames
			}
			list, out.Matches = append(list, rule), append(out.Matches, m)
		}
		final = final || h.Final
	}
	mirrorHosts := x.addMirrors(list, &out.Set, b)
	x.applyPolicies(site, list, &out)
	out.Resources = append(out.Resources, mirrorHosts...)
	for i := range out.Matches {
		m := &out.Matches[i]
		m.Unavailable = m.Direct == nil && m.Redirect == nil && (len(m.Backends) == 0 || slices.ContainsFunc(m.Backends, func(b envoy.WeightedBackend) bool { return b.Cluster == "" }))
		if own := list[i].Direct; own != nil && own.Status >= 400 && (own.Status != 404 || list[i].Name != expansion.DefaultRule) {
			m.Policies = append(m.Policies, envoyroute.AppliedPolicy{Policy: x.key, Target: x.key, Inline: true, Hides: true, Variant: m.Name})
		}
		m.Footprint = m.Route.Footprint()
	}
	if site.Listener.Secure {
		x.requestTLS(site, b, &out.Set)
	}
	return x.retain([]key.Host{site.Host}, out, final)
}

// match converts a rule. An invalid rule keeps its precedence and answers 503. If its conditions are invalid, it
// takes the requests that they could have selected.
func (x *ingressCompiler) match(rule *expansion.Rule, index int, set *httprule.Set, b *binding) httprule.Match {
	name := routename.Name{Object: x.key, Rule: rule.Name, Match: index}
	if rule.Unlogged {
		name.Variants = routename.Unlogged
	}
	m := httprule.Match{Rank: rule.Rank, Created: x.created, From: key.NameOf(x.key), Rule: index}
	m.Route = envoy.Route{Name: name.String(), Path: rule.Path, Headers: slices.Clip(rule.Headers)}
	var err error
	for _, p := range rule.Patterns {
		h, invalid := envoyroute.DecodedPathCondition(p.Regex)
		h.Invert = p.Invert
		m.Headers, err = append(m.Headers, h), cmp.Or(err, invalid)
	}
	full := m.Route
	full.Filters, full.Direct = rule.Filters, rule.Direct
	if err = cmp.Or(err, full.ValidateFields()); err == nil && rule.Direct != nil {
		err = rule.Direct.Validate()
	}
	if err == nil {
		full.Backends = x.backends(rule, set, b)
		m.Route = full
		return m
	}
	if m.Validate() != nil {
		if m.Headers = nil; m.Validate() != nil {
			m.Path = envoy.PathMatch{}
		}
	}
	x.report(condition.Problemf(report.ReasonUnsupportedSetting, "%v, so its requests get 503", err).At("%s", expansion.FieldOf(rule.Name)))
	rule.Policies, rule.Direct = expansion.Policies{}, &envoyroute.Direct{Status: 503}
	m.Direct = rule.Direct
	return m
}

// applyPolicies applies the rules' own policies, and those of the listener and the Gateway.
func (x *ingressCompiler) applyPolicies(site IngressSite, list []expansion.Rule, out *routepolicy.Rules) {
	inline := map[string][]routepolicy.Inline{}
	out.Sections = make([]string, len(list))
	var distinct []int // the rules that first had a set of policies
	for i := range list {
		own := &list[i].Policies
		if own.Auth == nil && own.Traffic == nil && own.Firewall == nil {
			continue
		}
		const window = 4 // most rules repeat the policies of a near one
		near := distinct[max(len(distinct)-window, 0):]
		if same := slices.IndexFunc(near, func(j int) bool { return reflect.DeepEqual(&list[j].Policies, own) }); same >= 0 {
			out.Sections[i] = out.Sections[near[same]]
			continue
		}
		out.Sections[i], distinct = strconv.Itoa(i), append(distinct, i)
		inline[out.Sections[i]] = ingress.Inline(*own)
	}
	if len(inline) == 0 && !x.config.Policies.Reach(x.node, x.key, site.Listener.Parent(), x.gateway) {
		return
	}
	*out = x.config.Policies.Apply(x.node, routepolicy.Site{
		Route: x.key, Listener: key.Section{Parent: site.Listener.Parent(), Section: site.Listener.Name}, Gateway: x.gateway,
		Plaintext: !site.Listener.Secure, StreamIdleTimeout: x.parent.HTTP.StreamIdleTimeout,
		Inline:       func(rule string) []routepolicy.Inline { return inline[rule] },
		AnswersFirst: func(rule int) bool { return list[rule].AnswersFirst },
	}, out.Set)
	for _, warning := range out.Warnings {
		x.report(warning.At("metadata.annotations"))
	}
	for _, call := range out.Calls {
		own := list[call.Rule].Owner.Namespace == x.key.Namespace
		if own && !slices.Contains(x.called, call.Service) {
			x.called = append(x.called, call.Service)
		}
	}
	for _, u := range out.Unusable {
		rule := &list[u.Rule]
		setting, why := u.Setting()
		if rule.Owner.Namespace != x.key.Namespace { // the message could name its objects
			why = "the settings of an Ingress in another namespace are unusable"
		}
		x.report(condition.Problemf(report.ReasonUnsupportedSetting, "%s; until then, the requests that need it get 503", why).
			At("%s", cmp.Or(rule.Fields[setting], expansion.FieldOf(rule.Name))))
	}
}

// requestTLS records the TLS settings of the most specific host of a site.
func (x *ingressCompiler) requestTLS(site IngressSite, b *binding, set *httprule.Set) {
	own := slices.MinFunc(site.Of, func(a, b expansion.Host) int { return hostname.CompareSpecificity(a.Name, b.Name) })
	if reflect.ValueOf(own.TLS).IsZero() {
		return
	}
	request := HostTLS{TLS: own.TLS, Host: site.Host, Created: x.created}
	if to := own.TLS.Passthrough; to != (expansion.Backend{}) {
		if service, problem := x.streamCluster(to); problem.IsZero() {
			request.Stream, set.Backends = service, append(set.Backends, service)
		}
	}
	b.Ingress.TLS = append(b.Ingress.TLS, request)
}
