package trace

import (
	"cmp"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/table"
	"aether.io/aether/internal/routing/translate"
)

// RouteInfo describes a route or an Ingress as proxies serve it.
type RouteInfo struct {
	Sites        []Site
	Requirements []report.Requirement // the resources that proxies need for it
}

// Site is a group of places where a route has the same rules in effect.
type Site struct {
	Parents []string // each a listener of a Gateway or ListenerSet, or a port of a Service
	Hosts   []string
	Gateway string // namespace/name of the first Gateway; empty in the mesh
	Rules   []RuleInfo
}

// RuleInfo is one match of a rule, with everything that applies to its requests.
type RuleInfo struct {
	Rule
	Filters  []Filter
	Policies []Policy
	Outcomes []Outcome
	Example  Input // a request for the first host of the Site; zero for a match with a regular expression, and in the mesh
}

// DescribeRoute returns the rules of a route or an Ingress that are in effect, with their policies and backends.
func DescribeRoute(in *analyze.Translation, k object.Key) (info RouteInfo) {
	if in.Objects[k] == nil {
		return info
	}
	t := newTracer(in, Installation{}, Request{})
	in.Graph.Inspect(func(v routing.View) {
		t.view, info.Requirements = v, v.Status(k).Requirements
		for _, gw := range t.keys {
			if gw.Kind == object.Gateway {
				t.describeOnGateway(&info, k, key.NameOf(gw))
			}
		}
		t.describeOnServices(&info, k)
	})
	return info
}

func (t *tracer) describeOnGateway(info *RouteInfo, k object.Key, name key.Name) {
	for _, b := range t.view.Bindings(k, name) {
		gw, _ := t.view.Gateway(name)
		for _, h := range b.Hosts {
			i := slices.IndexFunc(gw.Listeners, func(l translate.ListenerView) bool {
				return l.Table == h.Table && l.Parent() == b.Parent && slices.Contains(b.Sections, l.Name) && hostname.Covers(l.Host, h.Host)
			})
			if i < 0 {
				continue
			}
			l := &gw.Listeners[i]
			at := attempt{tracer: t, gateway: gw, listener: l, Result: Result{Gateway: name.Object(object.Gateway).String()}}
			origin := fmt.Sprintf("%s://%s:%d", strings.ToLower(string(l.Protocol)), strings.Replace(h.Host, "*", "any", 1), h.Table.Port.Port)
			parent := fmt.Sprintf("%s, listener %s", b.Parent.Object(b.Parent.Kind), l.Name)
			if l.Layer4() {
				info.add(parent, h.Host, name.String(), at.describeForward(k, h.Host, origin))
				continue
			}
			entries := slices.DeleteFunc(t.view.Lookup(h.Table, h.Host).Entries, func(e table.Entry) bool { return e.Host.Name != h.Host })
			info.add(parent, h.Host, name.String(), at.describeEntries(k, entries, origin))
		}
	}
}

func (t *tracer) describeOnServices(info *RouteInfo, k object.Key) {
	kind, isRoute := t.kinds.Find(k.Kind)
	if !isRoute {
		return
	}
	for _, ref := range kind.Spec(t.in.Objects[k]).Parents {
		name := key.Resolve(k.Namespace, ref.Namespace, ref.Name)
		s, exists := t.in.Objects[name.Object(object.Service)].(*corev1.Service)
		if !exists || ref.Kind == nil || object.Kind(*ref.Kind) != object.Service {
			continue
		}
		for _, port := range tcpPorts(s) {
			at := attempt{tracer: t}
			entries := at.serviceEntries(key.Service{Service: name, Port: port}, k.Namespace)
			info.add(fmt.Sprintf("%s, port %d", name.Object(object.Service), port), "", "", at.describeEntries(k, entries, ""))
		}
	}
}

// add extends the site that has the same rules, or starts a new one.
func (info *RouteInfo) add(parent, host, gateway string, rules []RuleInfo) {
	if len(rules) == 0 {
		return
	}
	i := slices.IndexFunc(info.Sites, func(s Site) bool {
		return (s.Gateway == "") == (gateway == "") && slices.EqualFunc(s.Rules, rules, func(a, b RuleInfo) bool {
			a.Example, b.Example = Input{}, Input{}
			return reflect.DeepEqual(a, b)
		})
	})
	if i < 0 {
		i, info.Sites = len(info.Sites), append(info.Sites, Site{Gateway: gateway, Rules: rules})
	}
	s := &info.Sites[i]
	if !slices.Contains(s.Parents, parent) {
		s.Parents = append(s.Parents, parent)
	}
	if host != "" && !slices.Contains(s.Hosts, host) {
		s.Hosts = append(s.Hosts, host)
	}
}

// describeEntries describes the entries that come from k. origin is the start of their URLs, if they have any.
func (a *attempt) describeEntries(k object.Key, entries []table.Entry, origin string) (list []RuleInfo) {
	for i := range entries {
		e := &entries[i]
		if e.Origin != k || e.NotFound || k.Kind == object.Ingress && a.isImplicit(e) {
			continue
		}
		a.Policies, a.Outcomes = nil, nil
		rule := a.useRule(e, true)
		a.addWeighted(rule)
		info := RuleInfo{Rule: *a.Rule, Filters: a.Filters, Policies: a.Policies, Outcomes: a.Outcomes}
		if origin != "" {
			info.Example = example(e.Route, origin)
		}
		// An Ingress has variants of a path. Among those with the same effect, the last has the fewest conditions.
		list = append(slices.DeleteFunc(list, func(o RuleInfo) bool {
			return o.Path == info.Path && slices.Equal(o.Outcomes, info.Outcomes) && slices.Equal(o.Policies, info.Policies) && slices.Equal(o.Filters, info.Filters)
		}), info)
	}
	return list
}

// example returns a request that meets the conditions of a match, or the zero value if one is a regular expression.
func example(r route.Route, origin string) Input {
	in, query := Input{URL: origin + cmp.Or(r.Path.Value, "/"), Method: r.Method}, url.Values{}
	isRegex := r.Path.Kind == route.PathRegex
	for _, h := range r.Headers {
		if !h.Invert && token.MatchString(h.Name) { // the others are conditions that Aether has added
			in.Headers, isRegex = append(in.Headers, h.Name+": "+h.Value), isRegex || h.Regex
		}
	}
	for _, q := range r.Query {
		query.Set(q.Name, q.Value)
		isRegex = isRegex || q.Regex
	}
	if isRegex {
		return Input{}
	}
	if len(query) > 0 {
		in.URL += "?" + query.Encode()
	}
	if r.GRPC {
		in.Method = "POST"
	}
	return in
}

// addWeighted records the outcomes of a rule for requests without a session.
func (a *attempt) addWeighted(rule selectedRule) {
	var total float64
	for _, b := range rule.Backends {
		total += float64(b.Weight)
	}
	switch {
	case rule.Redirect != nil:
		a.addOutcome(Outcome{Status: rule.Redirect.Status, Message: "a redirect"}, 1)
	case rule.Direct != nil && rule.Origin.Kind == object.Ingress:
		a.addOutcome(Outcome{Status: rule.Direct.Status, Message: a.ingressResponse(rule, rule.Direct.Status)}, 1)
	case rule.Direct != nil:
		a.addOutcome(Outcome{Status: rule.Direct.Status, Message: "a fixed response"}, 1)
	case total == 0:
		a.addOutcome(a.failed(rule), 1)
	}
	for _, b := range rule.Backends {
		switch share := float64(b.Weight) / total; {
		case b.Weight == 0:
		case b.Cluster == "":
			a.addOutcome(a.failed(rule), share)
		default:
			o, empty := a.backend(rule.service(b.Cluster))
			if empty != "" {
				o = Outcome{Status: 503, Message: empty}
			}
			a.addOutcome(o, share)
		}
	}
}

// failed returns the outcome of the requests for which a rule has no valid backend.
func (a *attempt) failed(rule selectedRule) Outcome {
	switch {
	case rule.Origin.Kind == object.Ingress:
		return Outcome{Status: 503, Message: a.ingressResponse(rule, 503)}
	case rule.GRPC || rule.Unavailable:
		return Outcome{Status: 503, Message: a.failure(rule)}
	}
	return Outcome{Status: 500, Message: a.failure(rule)}
}

// describeForward describes the layer 4 route k, if it receives the connections for a host.
func (a *attempt) describeForward(k object.Key, host, address string) []RuleInfo {
	a.Request.ServerName = host
	if a.traceLayer4(); a.forwarder != k {
		return nil
	}
	a.Rule.Hostname = ""
	return []RuleInfo{{Rule: *a.Rule, Policies: a.Policies, Outcomes: a.Outcomes, Example: Input{URL: address}}}
}
