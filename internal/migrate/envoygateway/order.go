package envoygateway

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// match is a match of a route's rule.
type match struct {
	gatewayv1.HTTPRouteMatch
	v     *variant
	index int
}

func (v *variant) matches() (out []match) {
	for i, rule := range v.old.rules {
		if rule.http == nil {
			continue
		}
		for _, m := range rule.http.Matches {
			out = append(out, match{m, v, i})
		}
	}
	return out
}

func (m match) rule() rule { return m.v.old.rules[m.index] }

// pathRank is equal for two paths that can match one request, and of which Aether prefers neither.
func pathRank(p *gatewayv1.HTTPPathMatch) string {
	switch *p.Type {
	case gatewayv1.PathMatchRegularExpression:
		return fmt.Sprint(len(*p.Value))
	case gatewayv1.PathMatchPathPrefix:
		return strings.TrimSuffix(*p.Value, "/")
	default:
		return "=" + *p.Value
	}
}

// exactValues returns the values that a match requires. Like Envoy Gateway, it counts the method as a header.
func (m match) exactValues() (headers, query map[string]string) {
	headers, query = map[string]string{}, map[string]string{}
	if m.Method != nil {
		headers[":method"] = string(*m.Method)
	}
	for _, h := range m.Headers {
		if *h.Type == gatewayv1.HeaderMatchExact {
			headers[strings.ToLower(string(h.Name))] = h.Value
		}
	}
	for _, q := range m.QueryParams {
		if *q.Type == gatewayv1.QueryParamMatchExact {
			query[string(q.Name)] = q.Value
		}
	}
	return headers, query
}

// ranks returns the precedence in Envoy Gateway and in Aether among matches with the same pathRank.
func (m match) ranks() (old, converted []int) {
	methods := 0
	if m.Method != nil {
		methods = 1
	}
	headers, query := m.exactValues()
	old = []int{len(*m.Path.Value), methods + len(m.Headers), len(headers), len(m.QueryParams), len(query)}
	return old, []int{methods, len(m.Headers), len(m.QueryParams)}
}

func contradict(a, b map[string]string) bool {
	for name, value := range a {
		if other, has := b[name]; has && other != value {
			return true
		}
	}
	return false
}

// overtakes reports whether Aether may give a match some requests that Envoy Gateway gives to another rule.
func (m match) overtakes(other match) bool {
	if m.v == other.v && m.index == other.index || pathRank(m.Path) != pathRank(other.Path) {
		return false
	}
	headers, query := m.exactValues()
	otherHeaders, otherQuery := other.exactValues()
	if contradict(headers, otherHeaders) || contradict(query, otherQuery) {
		return false
	}
	position := 0 // The ages of two routes may be unknown, and a copy has a new one.
	if m.v == other.v {
		position = cmp.Compare(other.index, m.index)
	}
	old, converted := m.ranks()
	otherOld, otherConverted := other.ranks()
	return cmp.Or(slices.Compare(converted, otherConverted), position) > cmp.Or(slices.Compare(old, otherOld), position)
}

// checkOrder reports the rules of a route that take requests from other rules in Aether.
func (c *converter) checkOrder(v *variant, hosts virtualHosts) {
	var closed []target
	own := v.matches()
	for _, h := range v.virtualHosts() {
		var rivals []match
		for _, other := range hosts[h] {
			rivals = append(rivals, other.matches()...)
		}
		for _, m := range own {
			for _, rival := range rivals {
				if !m.overtakes(rival) {
					continue
				}
				field := fmt.Sprintf("spec.rules[%d]", m.index)
				v.Differs(field, "can take requests that also match spec.rules[%d] of %s, which Envoy Gateway ranks higher; make the matches exclusive", rival.index, rival.v.Key)
				if c.bypasses(m, rival, h.listener) {
					v.Unsupported(field, "would bypass the checks of spec.rules[%d] of %s, so it denies all requests, with its whole route if it has no name", rival.index, rival.v.Key)
					closed = slice.AppendNew(closed, target{v.result, m.rule().section()})
				}
			}
		}
	}
	for _, t := range closed {
		v.Add(object.AuthPolicy, key.NameOf(t.Key), migrate.DenyRequests(t.Namespace, t.ref()))
	}
}

// bypasses reports whether a rule may forward a request that another rule keeps from the backends.
func (c *converter) bypasses(m, other match, l *listener) bool {
	lacks := func(all *policies) bool {
		e := all.inForce(target{other.v.Key, other.rule().section()}, l)
		return e.exists() && e != all.inForce(target{m.v.Key, m.rule().section()}, l)
	}
	return len(m.rule().backends) > 0 && (len(other.rule().backends) == 0 || lacks(c.security) || lacks(c.extensions))
}
