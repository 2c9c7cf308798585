package ingress

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
)

// filters converts the filters of a rule.
func (r *rule) filters() (list []gatewayv1.HTTPRouteFilter) {
	request, rewrite := r.requestHeaders(), gatewayv1.HTTPURLRewriteFilter{Path: pathModifier(r.Rewrite.Path)}
	if host := r.Rewrite.Host; len(validation.IsDNS1123Subdomain(host)) == 0 {
		rewrite.Hostname = new(gatewayv1.PreciseHostname(host))
	} else if host != "" { // it has a port or capitals
		request.Set = append(request.Set, route.Header{Name: "host", Value: host})
	}
	if f := headerFilter(request); f != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestHeaderModifier, RequestHeaderModifier: f})
	}
	if f := headerFilter(r.responseHeaders()); f != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterResponseHeaderModifier, ResponseHeaderModifier: f})
	}
	if rewrite != (gatewayv1.HTTPURLRewriteFilter{}) {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterURLRewrite, URLRewrite: &rewrite})
	}
	if d := r.Redirect; d != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestRedirect, RequestRedirect: &gatewayv1.HTTPRequestRedirectFilter{
			Scheme: optional(d.Scheme), Hostname: optional(gatewayv1.PreciseHostname(d.Host)), Port: optional(gatewayv1.PortNumber(d.Port)),
			Path: pathModifier(d.Path), StatusCode: new(int(d.Status)),
		}})
	}
	if r.CORS != nil {
		list = append(list, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterCORS, CORS: r.cors()})
	}
	return list
}

func pathModifier(c route.PathChange) *gatewayv1.HTTPPathModifier {
	if c.Kind != route.ReplacePath {
		return nil
	}
	return &gatewayv1.HTTPPathModifier{Type: gatewayv1.FullPathHTTPPathModifier, ReplaceFullPath: &c.Value}
}

func cloneChange(c route.HeaderChange) route.HeaderChange {
	return route.HeaderChange{Set: slices.Clone(c.Set), Add: slices.Clone(c.Add), Remove: slices.Clone(c.Remove)}
}

func changes(c route.HeaderChange, name string) bool {
	return slices.Contains(c.Remove, name) || slices.ContainsFunc(slices.Concat(c.Set, c.Add), func(h route.Header) bool { return h.Name == name })
}

// listenerHeaders are the request headers that every listener sets.
var listenerHeaders = []string{"x-forwarded-for", "x-forwarded-host", "x-forwarded-port", "x-forwarded-proto", "x-request-id"}

// requestHeaders removes the headers whose value depends on the request, so that no client can supply them.
func (r *rule) requestHeaders() route.HeaderChange {
	c := cloneChange(r.Request)
	for _, h := range r.Request.Computed {
		switch {
		case slices.Equal(h.Value, []route.Part{{Kind: route.RequestHeader, Text: h.Name}}):
		case slices.Contains(listenerHeaders, h.Name):
			c.Remove = slices.DeleteFunc(c.Remove, func(name string) bool { return name == h.Name })
			r.site.ingress.Note(migrate.Warning, annotations, "a filter can set only fixed values, so the request header %s has the Gateway's value", h.Name)
		default:
			if !changes(c, h.Name) {
				c.Remove = append(c.Remove, h.Name)
			}
			r.site.ingress.Note(migrate.Warning, annotations, "a filter can set only fixed values, so backends do not get the request header %s as before", h.Name)
		}
	}
	r.removeDialectHeaders(&c)
	return c
}

// maxHeaders is the length of each list in a header filter.
const maxHeaders = 16

func (r *rule) responseHeaders() route.HeaderChange {
	c, in := cloneChange(r.Response), r.site.ingress
	for _, h := range r.Response.Computed {
		if len(h.Value) != 1 || h.Value[0].Kind != route.Text {
			in.Note(migrate.Warning, annotations, "a filter can set only fixed values, so the response header %s is not set", h.Name)
			continue
		}
		if len(h.Statuses) > 0 {
			in.Note(migrate.Warning, annotations, "the response header %s is set whatever the status", h.Name)
		}
		next, named := route.Header{Name: h.Name, Value: h.Value[0].Text}, func(o route.Header) bool { return o.Name == h.Name }
		switch add, set := slices.IndexFunc(c.Add, named), slices.IndexFunc(c.Set, named); {
		case h.Append && add >= 0:
			c.Add[add].Value += ", " + next.Value
		case h.Append && set >= 0:
			c.Set[set].Value += ", " + next.Value
		case h.Append && !slices.Contains(c.Remove, h.Name):
			c.Add = append(c.Add, next)
		default:
			c.Add, c.Set = slices.DeleteFunc(c.Add, named), append(slices.DeleteFunc(c.Set, named), next)
			c.Remove = slices.DeleteFunc(c.Remove, func(name string) bool { return name == h.Name })
		}
	}
	if max(len(c.Set), len(c.Add), len(c.Remove)) > maxHeaders {
		in.Note(migrate.Error, annotations, "a filter can set, add and remove only %d response headers each, so the further ones are not changed", maxHeaders)
		c.Set, c.Add, c.Remove = c.Set[:min(len(c.Set), maxHeaders)], c.Add[:min(len(c.Add), maxHeaders)], c.Remove[:min(len(c.Remove), maxHeaders)]
	}
	return c
}

// headerFilter returns nil if nothing changes.
func headerFilter(c route.HeaderChange) *gatewayv1.HTTPHeaderFilter {
	if len(c.Set)+len(c.Add)+len(c.Remove) == 0 {
		return nil
	}
	convert := func(list []route.Header) (out []gatewayv1.HTTPHeader) {
		for _, h := range list {
			out = append(out, gatewayv1.HTTPHeader{Name: gatewayv1.HTTPHeaderName(h.Name), Value: h.Value})
		}
		return out
	}
	return &gatewayv1.HTTPHeaderFilter{Set: convert(c.Set), Add: convert(c.Add), Remove: c.Remove}
}

var webOrigin = regexp.MustCompile(`^https?://`)

func (r *rule) cors() *gatewayv1.HTTPCORSFilter {
	c, in := r.CORS, r.site.ingress
	in.Note(migrate.Warning, annotations, "the CORS filter answers preflight requests with 200, or with 403 for other origins, and forwards other OPTIONS requests")
	keep := func(list []string, valid func(string) bool) []string {
		return slices.DeleteFunc(slices.Clone(list), func(item string) bool {
			if !valid(item) {
				in.Note(migrate.Warning, annotations, "the CORS filter cannot allow %s", item)
			}
			return !valid(item)
		})
	}
	isMethod := func(name string) bool { return name == "*" || slices.Contains(methods, strings.ToUpper(name)) }
	same := func(text string) string { return text }
	return &gatewayv1.HTTPCORSFilter{
		AllowOrigins:     corsList[gatewayv1.CORSOrigin](keep(c.Origins, webOrigin.MatchString), strings.ToLower),
		AllowMethods:     corsList[gatewayv1.HTTPMethodWithWildcard](keep(c.Methods, isMethod), strings.ToUpper),
		AllowHeaders:     corsList[gatewayv1.HTTPHeaderName](c.Headers, same),
		ExposeHeaders:    corsList[gatewayv1.HTTPHeaderName](c.Expose, same),
		AllowCredentials: optional(c.Credentials), MaxAge: int32(max(c.MaxAge, 1)),
	}
}

// corsList converts a list to a set, in which a wildcard must stand alone.
func corsList[T ~string](list []string, normalize func(string) string) (out []T) {
	if slices.Contains(list, "*") {
		return []T{"*"}
	}
	for _, item := range list {
		if next := T(normalize(item)); !slices.Contains(out, next) {
			out = append(out, next)
		}
	}
	return out
}
