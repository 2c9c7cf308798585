package istio

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// These are the lengths of lists in routes. Eight matches in each rule reach the total that a route can have.
const (
	maxRouteRules  = 16
	maxRuleMatches = 8
	maxHostnames   = 16
	maxParents     = 32
)

const trafficPolicyKind object.Kind = "TrafficPolicy"

// routeDraft holds the entries of one owner that are the same for some parents and hosts.
type routeDraft struct {
	entries []entry
	parents []gatewayv1.ParentReference
	hosts   []string
}

func (d *routeDraft) has(entries []entry) bool {
	return d.entries[0].owner == entries[0].owner && reflect.DeepEqual(d.entries, entries)
}

type routeDrafts []*routeDraft

// add distributes a table over its owners. An empty host means that of the parent.
func (all *routeDrafts) add(table []entry, parent gatewayv1.ParentReference, host string) {
	for len(table) > 0 {
		owner := table[0].owner
		own := slice.Where(table, func(e entry) bool { return e.owner == owner })
		table = slice.Where(table, func(e entry) bool { return e.owner != owner })
		hosts := strings.Fields(host)
		i := slices.IndexFunc(*all, func(d *routeDraft) bool {
			return d.has(own) && slices.Equal(d.hosts, hosts) && len(d.parents) < maxParents
		})
		if i < 0 {
			i = len(*all)
			*all = append(*all, &routeDraft{entries: own, hosts: hosts})
		}
		(*all)[i].parents = append((*all)[i].parents, parent)
	}
}

// emit merges the drafts that differ only in their hosts, and adds their objects.
func (all *routeDrafts) emit() {
	var merged []*routeDraft
	for _, d := range *all {
		i := slices.IndexFunc(merged, func(o *routeDraft) bool {
			return len(d.hosts) > 0 && len(o.hosts) > 0 && len(o.hosts) < maxHostnames && o.has(d.entries) && reflect.DeepEqual(o.parents, d.parents)
		})
		if i < 0 {
			merged = append(merged, d)
		} else {
			merged[i].hosts = append(merged[i].hosts, d.hosts...)
		}
	}
	for _, d := range merged {
		for rules := range slices.Chunk(d.rules(), maxRouteRules) {
			d.addRoute(rules)
		}
	}
}

// rules joins adjacent entries with the same action, and gives each rule its matches and a unique name.
func (d *routeDraft) rules() (list []action) {
	taken := map[string]bool{}
	for i, e := range d.entries {
		if i == 0 || e.replacesPrefix || !reflect.DeepEqual(e.action, d.entries[i-1].action) || len(list[len(list)-1].rule.Matches) == maxRuleMatches {
			name := e.name
			for n := 2; taken[name]; n++ {
				name = fmt.Sprintf("%s-%d", e.name, n)
			}
			taken[name] = true
			e.rule.Name = new(gatewayv1.SectionName(name))
			list = append(list, e.action)
		}
		last := &list[len(list)-1].rule
		last.Matches = append(last.Matches, routeMatch(e.match))
	}
	return list
}

func routeMatch(m httpmatch.Match) gatewayv1.HTTPRouteMatch {
	kinds := map[route.PathKind]gatewayv1.PathMatchType{
		route.PathExact: gatewayv1.PathMatchExact, route.PathPrefix: gatewayv1.PathMatchPathPrefix, route.PathRegex: gatewayv1.PathMatchRegularExpression,
	}
	out := gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Type: new(kinds[m.Path.Kind]), Value: &m.Path.Value}, Method: optional(gatewayv1.HTTPMethod(m.Method))}
	for _, h := range m.Headers {
		own := gatewayv1.HTTPHeaderMatch{Name: gatewayv1.HTTPHeaderName(h.Name), Value: h.Value}
		if h.Regex {
			own.Type = new(gatewayv1.HeaderMatchRegularExpression)
		}
		out.Headers = append(out.Headers, own)
	}
	for _, q := range m.Query {
		own := gatewayv1.HTTPQueryParamMatch{Name: gatewayv1.HTTPHeaderName(q.Name), Value: q.Value}
		if q.Regex {
			own.Type = new(gatewayv1.QueryParamMatchRegularExpression)
		}
		out.QueryParams = append(out.QueryParams, own)
	}
	return out
}

// addRoute adds an HTTPRoute, and one policy for all rules with the same settings.
func (d *routeDraft) addRoute(rules []action) {
	s := d.entries[0].owner
	o := &gatewayv1.HTTPRoute{}
	o.Spec.ParentRefs, o.Spec.Hostnames = d.parents, mesh.Strings[gatewayv1.Hostname](d.hosts)
	s.Add(object.HTTPRoute, key.Name{Namespace: d.entries[0].namespace, Name: s.Key.Name}, o)
	var auth []configv1.AuthPolicySpec
	var traffic []trafficv1.TrafficPolicySpec
	for _, a := range rules {
		o.Spec.Rules = append(o.Spec.Rules, a.rule)
		for _, spec := range a.auth {
			auth = slice.AppendNew(auth, spec)
		}
		if !reflect.ValueOf(a.traffic).IsZero() {
			traffic = slice.AppendNew(traffic, a.traffic)
		}
	}
	targets := func(has func(action) bool) (list []policyTarget) {
		for _, a := range slice.Where(rules, has) {
			list = append(list, target(object.HTTPRoute, o.Name, *a.rule.Name))
		}
		return list
	}
	for _, spec := range auth {
		spec.TargetRefs = targets(func(a action) bool { return slice.Contains(a.auth, spec) })
		addAuthPolicy(s, nameOf(o), spec)
	}
	for _, spec := range traffic {
		spec.TargetRefs = targets(func(a action) bool { return reflect.DeepEqual(a.traffic, spec) })
		s.Add(trafficPolicyKind, nameOf(o), &trafficv1.TrafficPolicy{Spec: spec})
	}
}
