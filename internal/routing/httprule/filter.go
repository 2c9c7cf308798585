package httprule

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
)

// filters is a compiled list of filters.
type filters struct {
	route.Filters
	rewrites   bool // the list has a URLRewrite
	unresolved bool // the list has an ExtensionRef; it must not be skipped, so requests fail
}

// compileFilters compiles the filters at the given field path within a rule. It records invalid
// references and warnings in refs.
func compileFilters(list []gatewayv1.HTTPRouteFilter, path string, refs *references) (filters, condition.Problem) {
	var out filters
	seen := map[gatewayv1.HTTPRouteFilterType]bool{}
	for i := range list {
		f, at := &list[i], fmt.Sprintf("%s[%d]", path, i)
		if seen[f.Type] && f.Type != gatewayv1.HTTPRouteFilterRequestMirror && f.Type != gatewayv1.HTTPRouteFilterExtensionRef {
			return out, condition.Problemf(gatewayv1.RouteReasonIncompatibleFilters, "filter %s may be specified only once", f.Type).At("%s", at)
		}
		seen[f.Type] = true
		if why := out.add(f, at, refs); why != "" {
			return out, condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "filter %s: %s", f.Type, why).At("%s", at)
		}
	}
	return out, out.incompatible().At("%s", path)
}

// incompatible returns a problem if a redirect is combined with a rewrite or mirror, which both need a
// forwarded request.
func (o filters) incompatible() condition.Problem {
	switch {
	case o.Redirect == nil:
		return condition.Problem{}
	case o.rewrites:
		return condition.Problemf(gatewayv1.RouteReasonIncompatibleFilters, "RequestRedirect and URLRewrite cannot be combined")
	case len(o.Mirrors) > 0:
		return condition.Problemf(gatewayv1.RouteReasonIncompatibleFilters, "RequestRedirect and RequestMirror cannot be combined")
	}
	return condition.Problem{}
}

// add compiles one filter. It returns an error message if the filter is unsupported.
func (o *filters) add(f *gatewayv1.HTTPRouteFilter, path string, refs *references) string {
	switch {
	case f.Type == gatewayv1.HTTPRouteFilterRequestHeaderModifier && f.RequestHeaderModifier != nil:
		change, host := compileChange(f.RequestHeaderModifier, true)
		o.Request = change
		refs.warnIgnored(path+".requestHeaderModifier", omitManaged(&o.Request, true))
		if host != "" {
			o.Rewrite.Host = host
		}
	case f.Type == gatewayv1.HTTPRouteFilterResponseHeaderModifier && f.ResponseHeaderModifier != nil:
		o.Response, _ = compileChange(f.ResponseHeaderModifier, false)
		refs.warnIgnored(path+".responseHeaderModifier", omitManaged(&o.Response, false))
	case f.Type == gatewayv1.HTTPRouteFilterRequestRedirect && f.RequestRedirect != nil:
		return o.redirect(f.RequestRedirect)
	case f.Type == gatewayv1.HTTPRouteFilterURLRewrite && f.URLRewrite != nil:
		o.rewrites = true
		if f.URLRewrite.Hostname != nil {
			o.Rewrite.Host = string(*f.URLRewrite.Hostname)
		}
		var why string
		o.Rewrite.Path, why = compilePath(f.URLRewrite.Path)
		return why
	case f.Type == gatewayv1.HTTPRouteFilterRequestMirror && f.RequestMirror != nil:
		o.mirror(f.RequestMirror, refs)
	case f.Type == gatewayv1.HTTPRouteFilterCORS && f.CORS != nil:
		o.CORS = compileCORS(f.CORS)
	case f.Type == gatewayv1.HTTPRouteFilterExtensionRef && f.ExtensionRef != nil:
		o.unresolved = true
		refs.addProblem(condition.Problemf(gatewayv1.RouteReasonInvalidKind, "extensionRef %s: %s of group %q is not a supported filter",
			f.ExtensionRef.Name, f.ExtensionRef.Kind, f.ExtensionRef.Group).At("spec.rules[%d].%s.extensionRef", refs.rule, path))
	case f.Type == gatewayv1.HTTPRouteFilterExternalAuth:
		return "the type is in the Gateway API's experimental channel, and Aether does not support it"
	default:
		return "the type is unknown or its settings are missing"
	}
	return ""
}

// compileChange compiles a header modifier. Names are case-insensitive, and the first entry for a name
// in each list wins (HTTPHeader.name). Setting the request's Host is returned as a host rewrite.
func compileChange(f *gatewayv1.HTTPHeaderFilter, ofRequest bool) (c route.HeaderChange, host string) {
	headers := func(list []gatewayv1.HTTPHeader) (out []route.Header) {
		for _, h := range list {
			name := strings.ToLower(string(h.Name))
			if !slices.ContainsFunc(out, func(o route.Header) bool { return o.Name == name }) {
				out = append(out, route.Header{Name: name, Value: h.Value})
			}
		}
		return out
	}
	c = route.HeaderChange{Set: headers(f.Set), Add: headers(f.Add)}
	for _, name := range f.Remove {
		if name = strings.ToLower(name); !slices.Contains(c.Remove, name) {
			c.Remove = append(c.Remove, name)
		}
	}
	if i := slices.IndexFunc(c.Set, func(h route.Header) bool { return h.Name == "host" }); i >= 0 && ofRequest {
		host = c.Set[i].Value
		c.Set = slices.Delete(c.Set, i, i+1)
	}
	return c, host
}

func (o *filters) redirect(f *gatewayv1.HTTPRequestRedirectFilter) string {
	status := ptr.Deref(f.StatusCode, 302)
	d := &route.Redirect{Scheme: ptr.Deref(f.Scheme, ""), Host: string(ptr.Deref(f.Hostname, "")), Status: uint32(max(status, 0))}
	if f.Port != nil {
		d.Port = uint32(max(*f.Port, 0))
	}
	var why string
	d.Path, why = compilePath(f.Path)
	o.Redirect = d
	return why
}

func compilePath(p *gatewayv1.HTTPPathModifier) (route.PathChange, string) {
	switch {
	case p == nil:
		return route.PathChange{}, ""
	case p.Type == gatewayv1.FullPathHTTPPathModifier && p.ReplaceFullPath != nil:
		return route.PathChange{Kind: route.ReplacePath, Value: *p.ReplaceFullPath}, ""
	case p.Type == gatewayv1.PrefixMatchHTTPPathModifier && p.ReplacePrefixMatch != nil:
		return route.PathChange{Kind: route.ReplacePrefix, Value: *p.ReplacePrefixMatch}, ""
	}
	return route.PathChange{}, fmt.Sprintf("path type %s is unknown or its value is missing", p.Type)
}

// mirror adds a mirror. A mirror with an invalid backend is omitted and reported in ResolvedRefs
// (HTTPRequestMirrorFilter.backendRef).
func (o *filters) mirror(f *gatewayv1.HTTPRequestMirrorFilter, refs *references) {
	k, valid := refs.cluster(&gatewayv1.BackendRef{BackendObjectReference: f.BackendRef}, refs.protocol.mirrorUse())
	if share := perMillion(f); valid && share > 0 {
		o.Mirrors = append(o.Mirrors, route.Mirror{Cluster: k.Cluster(), PerMillion: share})
	}
}

// perMillion returns the fraction of requests to mirror. It never rounds a positive fraction to zero.
func perMillion(f *gatewayv1.HTTPRequestMirrorFilter) uint32 {
	numerator, denominator := int64(1), int64(1)
	switch {
	case f.Percent != nil:
		numerator, denominator = int64(*f.Percent), 100
	case f.Fraction != nil:
		numerator, denominator = int64(f.Fraction.Numerator), int64(ptr.Deref(f.Fraction.Denominator, 100))
	}
	if numerator <= 0 || denominator <= 0 {
		return 0
	}
	return uint32(min(max((numerator*route.Million+denominator/2)/denominator, 1), route.Million))
}

// defaultMaxAge is the CRD's default for the CORS maxAge, in seconds.
const defaultMaxAge = 5

func compileCORS(f *gatewayv1.HTTPCORSFilter) *route.CORS {
	c := &route.CORS{
		Origins: texts(f.AllowOrigins), Credentials: ptr.Deref(f.AllowCredentials, false),
		Methods: texts(f.AllowMethods), Headers: texts(f.AllowHeaders), Expose: texts(f.ExposeHeaders),
		MaxAge: defaultMaxAge,
	}
	if f.MaxAge > 0 {
		c.MaxAge = uint32(f.MaxAge)
	}
	return c
}

func texts[T ~string](list []T) []string {
	var out []string
	for _, s := range list {
		out = append(out, string(s))
	}
	return out
}
