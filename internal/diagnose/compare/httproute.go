package compare

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
)

type listener = gatewayv1.Listener

func indexListeners(documents []analyze.Document) map[object.Key][]listener {
	index := map[object.Key][]listener{}
	for _, doc := range documents {
		switch o := doc.Object.(type) {
		case *gatewayv1.Gateway:
			index[doc.Key] = o.Spec.Listeners
		case *gatewayv1.ListenerSet:
			for _, l := range o.Spec.Listeners {
				index[doc.Key] = append(index[doc.Key], listener{Name: l.Name, Hostname: l.Hostname, Port: l.Port, Protocol: l.Protocol})
			}
		}
	}
	return index
}

func (d *deriver) httpRoute(source string, o *gatewayv1.HTTPRoute) {
	var origins []origin
	for n, ref := range o.Spec.ParentRefs {
		if ptr.Deref(ref.Kind, "") == gatewayv1.Kind(object.Service) { // the mesh has no address to compare
			continue
		}
		served, err := d.parentOrigins(o, ref)
		if err != nil {
			d.plan.addGap(fmt.Sprintf("%s spec.parentRefs[%d]", source, n), err.Error())
		}
		origins = append(origins, d.selected(served...)...)
	}
	if len(o.Spec.ParentRefs) == 0 {
		d.plan.addGap(source, "has no parentRefs, so its listeners are unknown")
	}
	if len(origins) == 0 {
		return
	}
	for n, rule := range o.Spec.Rules {
		matches := rule.Matches
		if len(matches) == 0 {
			matches = []gatewayv1.HTTPRouteMatch{{}}
		}
		for i, spec := range matches {
			field := fmt.Sprintf("%s spec.rules[%d].matches[%d]", source, n, i)
			m, err := routeMatch(spec, rule.Filters)
			if err != nil {
				d.plan.addGap(field, err.Error())
				continue
			}
			d.add(field, origins, m)
		}
	}
}

// parentOrigins returns the origins of a route on one parent. It assumes the ports 80 and 443 for a missing parent.
func (d *deriver) parentOrigins(o *gatewayv1.HTTPRoute, ref gatewayv1.ParentReference) (out []origin, err error) {
	parent := object.Key{
		Kind:      object.Kind(ptr.Deref(ref.Kind, gatewayv1.Kind(object.Gateway))),
		Namespace: string(ptr.Deref(ref.Namespace, gatewayv1.Namespace(o.Namespace))),
		Name:      string(ref.Name),
	}
	listeners, known := d.listeners[parent]
	if !known && len(o.Spec.Hostnames) > 0 {
		listeners = []listener{{Protocol: gatewayv1.HTTPProtocolType, Port: 80}, {Protocol: gatewayv1.HTTPSProtocolType, Port: 443}}
	}
	for _, l := range listeners {
		scheme := strings.ToLower(string(l.Protocol))
		named := !known || ptr.Deref(ref.SectionName, l.Name) == l.Name
		if !named || ptr.Deref(ref.Port, l.Port) != l.Port || scheme != "http" && scheme != "https" {
			continue
		}
		for _, host := range intersect(string(ptr.Deref(l.Hostname, "")), o.Spec.Hostnames) {
			out = append(out, origin{scheme, host, fmt.Sprint(l.Port)})
		}
	}
	switch {
	case len(out) > 0:
		return out, nil
	case known:
		return nil, fmt.Errorf("matches no HTTP or HTTPS listener of %s", parent)
	}
	return nil, fmt.Errorf("the hosts or ports are unknown; add %s to the input", parent)
}

func routeMatch(spec gatewayv1.HTTPRouteMatch, filters []gatewayv1.HTTPRouteFilter) (match, error) {
	m := match{paths: routePaths(ptr.Deref(spec.Path, gatewayv1.HTTPPathMatch{})), query: url.Values{}, headers: map[string]string{}}
	if spec.Method != nil {
		m.methods = []string{string(*spec.Method)}
		if !slices.Contains(safeMethods(), m.methods[0]) {
			return match{}, fmt.Errorf("matches %s, but only GET and HEAD are sent", *spec.Method)
		}
	}
	for _, f := range filters {
		if f.CORS != nil && len(f.CORS.AllowOrigins) > 0 {
			m.headers["origin"] = exampleOrigin(string(f.CORS.AllowOrigins[0]))
		}
	}
	for _, h := range slices.Backward(spec.Headers) { // the first entry of a name counts
		name := strings.ToLower(string(h.Name))
		value, err := exampleValue("header "+name, h.Value, ptr.Deref(h.Type, "") == gatewayv1.HeaderMatchRegularExpression)
		if err != nil {
			return match{}, err
		}
		m.headers[name] = value
	}
	for _, q := range spec.QueryParams {
		name := string(q.Name)
		value, err := exampleValue("query parameter "+name, q.Value, ptr.Deref(q.Type, "") == gatewayv1.QueryParamMatchRegularExpression)
		if err != nil {
			return match{}, err
		}
		m.query.Set(name, value)
	}
	return m, nil
}

func routePaths(p gatewayv1.HTTPPathMatch) []string {
	value := ptr.Deref(p.Value, "/")
	switch ptr.Deref(p.Type, gatewayv1.PathMatchPathPrefix) {
	case gatewayv1.PathMatchExact:
		return []string{value}
	case gatewayv1.PathMatchRegularExpression:
		return pathExamples(value, value)
	default:
		return prefixExamples(value)
	}
}
