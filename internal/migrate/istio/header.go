package istio

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/key"
)

type headers struct {
	Request  *headerChanges `json:"request"`
	Response *headerChanges `json:"response"`
}

type headerChanges struct {
	Set    map[string]string `json:"set"`
	Add    map[string]string `json:"add"`
	Remove []string          `json:"remove"`
}

type corsPolicy struct {
	OlderOrigins        []gatewayv1.CORSOrigin             `json:"allowOrigin"`
	AllowOrigins        []stringMatch                      `json:"allowOrigins"`
	AllowMethods        []gatewayv1.HTTPMethodWithWildcard `json:"allowMethods"`
	AllowHeaders        []gatewayv1.HTTPHeaderName         `json:"allowHeaders"`
	ExposeHeaders       []gatewayv1.HTTPHeaderName         `json:"exposeHeaders"`
	MaxAge              metav1.Duration                    `json:"maxAge"`
	AllowCredentials    bool                               `json:"allowCredentials"`
	UnmatchedPreflights string                             `json:"unmatchedPreflights"`
}

func (b *actionBuilder) headerFilters(h headers) (list []gatewayv1.HTTPRouteFilter) {
	convert := func(changes *headerChanges) *gatewayv1.HTTPHeaderFilter {
		return &gatewayv1.HTTPHeaderFilter{Set: b.headerValues(changes.Set), Add: b.headerValues(changes.Add), Remove: changes.Remove}
	}
	if h.Request != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestHeaderModifier, RequestHeaderModifier: convert(h.Request)})
	}
	if h.Response != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterResponseHeaderModifier, ResponseHeaderModifier: convert(h.Response)})
	}
	return list
}

func (b *actionBuilder) headerValues(values map[string]string) (list []gatewayv1.HTTPHeader) {
	for _, name := range key.Sorted(values, strings.Compare) {
		if strings.Contains(strings.ReplaceAll(values[name], "%%", ""), "%") {
			b.fail("the value of the header " + name + " has an Envoy variable")
		}
		list = append(list, gatewayv1.HTTPHeader{Name: gatewayv1.HTTPHeaderName(name), Value: strings.ReplaceAll(values[name], "%%", "%")})
	}
	return list
}

// removeHeaders keeps request headers from the backends. It does not change the filters of other copies of the action.
func (a *action) removeHeaders(names []string) {
	if len(names) == 0 || len(a.rule.BackendRefs) == 0 {
		return
	}
	a.rule = *a.rule.DeepCopy()
	i := slices.IndexFunc(a.rule.Filters, func(f gatewayv1.HTTPRouteFilter) bool { return f.RequestHeaderModifier != nil })
	if i < 0 {
		i = len(a.rule.Filters)
		a.rule.Filters = append(a.rule.Filters, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestHeaderModifier, RequestHeaderModifier: &gatewayv1.HTTPHeaderFilter{}})
	}
	filter := a.rule.Filters[i].RequestHeaderModifier
	filter.Remove = distinct(filter.Remove, names)
}

func (b *actionBuilder) addCORS(p *corsPolicy) {
	if p == nil {
		return
	}
	field := b.rule.field + ".corsPolicy"
	origins := slices.Clone(p.OlderOrigins)
	for _, m := range p.AllowOrigins {
		switch {
		case m.expression() == ".*":
			origins = append(origins, "*")
		case m.Exact != nil && (*m.Exact == "*" || !hasWildcard(*m.Exact)):
			origins = append(origins, gatewayv1.CORSOrigin(*m.Exact))
		default:
			b.owner.Unsupported(field, "the origins %s are not allowed; list them, or use a wildcard such as https://*.example.com", m.expression())
		}
	}
	b.owner.Differs(field, "the proxy answers all preflight requests, with 403 for other origins, and drops the backend's CORS headers")
	b.addFilters(gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterCORS, CORS: &gatewayv1.HTTPCORSFilter{
		AllowOrigins: distinct(origins), AllowMethods: distinct(p.AllowMethods), AllowHeaders: distinct(p.AllowHeaders), ExposeHeaders: distinct(p.ExposeHeaders),
		AllowCredentials: optional(p.AllowCredentials), MaxAge: int32(p.MaxAge.Seconds()),
	}})
}
