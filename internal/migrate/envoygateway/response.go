package envoygateway

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type responseOverride struct {
	Match struct {
		StatusCodes []struct {
			Type  string `json:"type"`
			Value int32  `json:"value"`
			Range struct {
				Start int32 `json:"start"`
				End   int32 `json:"end"`
			} `json:"range"`
		} `json:"statusCodes"`
	} `json:"match"`
	Source   string                               `json:"source"`
	Response response                             `json:"response"`
	Redirect *gatewayv1.HTTPRequestRedirectFilter `json:"redirect"`
}

type response struct {
	StatusCode  *int32   `json:"statusCode"`
	ContentType *string  `json:"contentType"`
	Body        *content `json:"body"`
}

// formatOperator matches the variables of Envoy's format strings.
var formatOperator = regexp.MustCompile(`%[A-Z_]{3,}(\([^)]*\))?(:\d+)?%`)

// responseContent returns a response's body as text. Envoy Gateway treats it as a format string.
func (c *converter) responseContent(s *source, field string, in response) trafficv1.Content {
	if in.Body == nil {
		return trafficv1.Content{}
	}
	text, err := c.text(*in.Body, "response.body")
	switch {
	case err != nil:
		s.Unsupported(field+".body", "%v", err)
	case in.Body.ValueRef != nil:
		s.Differs(field+".body", "the result has a copy of the text, and does not follow the ConfigMap")
	}
	if operator := formatOperator.FindString(text); operator != "" {
		s.Differs(field+".body", "variables such as %s are sent as text; remove them", operator)
	}
	return trafficv1.Content{Body: new(strings.ReplaceAll(text, "%%", "%")), ContentType: cmp.Or(in.ContentType, new("text/plain"))}
}

func (c *converter) errorPages(e effective, overrides []responseOverride, at site) (out []trafficv1.ErrorPage) {
	for i, in := range overrides {
		field := fmt.Sprintf("spec.responseOverride[%d]", i)
		page := trafficv1.ErrorPage{StatusCode: in.Response.StatusCode, Content: c.responseContent(e.source, field+".response", in.Response)}
		for _, match := range in.Match.StatusCodes {
			low, high := cmp.Or(match.Value, match.Range.Start), cmp.Or(match.Value, match.Range.End)
			if low < 400 {
				e.Unsupported(field+".match", "Aether replaces only responses with the statuses 400 to 599")
			}
			for code := max(low, 400); code <= min(high, 599); code++ {
				page.Codes = slice.AppendNew(page.Codes, code)
			}
		}
		if in.Redirect != nil {
			c.fetchPage(e, field+".redirect", in.Redirect, at, &page)
		} else if page.Body == nil {
			e.Differs(field+".response", "the response gets an empty body")
			page.Body = new("")
		}
		if in.Source != "" && in.Source != "All" {
			e.Differs(field+".source", "the page replaces the errors of both backends and the proxy")
		}
		if (page.Body != nil || page.BackendRef != nil) && len(page.Codes) > 0 {
			e.Differs("spec.responseOverride", "a page keeps the other headers of the response; gRPC calls, direct responses with a body, and requests that match no rule get no page")
			out = append(out, page)
		}
	}
	return out
}

// fetchPage converts a redirect, which Envoy Gateway follows itself.
func (c *converter) fetchPage(e effective, field string, in *gatewayv1.HTTPRequestRedirectFilter, at site, page *trafficv1.ErrorPage) {
	if in.Hostname == nil || in.Path == nil || in.Path.ReplaceFullPath == nil {
		e.Unsupported(field, "needs a hostname and a full path; or use backendRef in errorPages")
		return
	}
	page.BackendRef = c.pageBackend(gatewayv1.Hostname(*in.Hostname), at)
	if page.BackendRef == nil {
		e.Unsupported(field, "%s needs one route on this Gateway, without checks, matches or filters, for one backend in namespace %s; or use backendRef in errorPages", *in.Hostname, at.Namespace)
		return
	}
	page.Path = in.Path.ReplaceFullPath
	e.Differs(field, "the response keeps its status; Service %s supplies the page, and gets the request's Host without its cookies", page.BackendRef.Name)
}

// pageBackend returns the Service that every client reaches under a hostname, or nil if there is no such Service in
// the namespace of the site.
func (c *converter) pageBackend(host gatewayv1.Hostname, at site) *gatewayv1.BackendObjectReference {
	routes := slices.DeleteFunc(migrate.All[*gatewayv1.HTTPRoute](c.Conversion), func(r *gatewayv1.HTTPRoute) bool { return !slices.Contains(r.Spec.Hostnames, host) })
	if len(routes) != 1 || routes[0].Namespace != at.Namespace || len(routes[0].Spec.Rules) != 1 {
		return nil
	}
	r := asRoute(routes[0])
	only := r.rules[0]
	if !only.matchesAll() || len(only.backends) != 1 || len(only.http.Filters)+len(only.http.BackendRefs[0].Filters) > 0 || !c.isPublic(r, only, at.gateways) {
		return nil
	}
	ref := only.backends[0]
	old := key.Resolve(at.Namespace, ref.Namespace, ref.Name).Object(object.Kind(ptr.Deref(ref.Kind, "Service")))
	to := &service{name: key.NameOf(old), port: ref.Port}
	if old.Kind != object.Service {
		to = c.service(old)
	}
	if to == nil || to.external || to.unverifiedTLS != nil || to.name.Namespace != at.Namespace {
		return nil
	}
	return new(to.ref(at.Namespace))
}

// isPublic reports whether each of the Gateways serves a rule, and no listener checks its requests.
func (c *converter) isPublic(r *route, of rule, gateways []*gateway) bool {
	var serving []*gateway
	t := target{r.key(), of.section()}
	for _, ref := range *r.parents {
		for _, l := range c.listenersOf(r, ref) {
			e := c.security.inForce(t, l)
			spec := specOf[securitySpec](e)
			if !e.understood() || spec.authenticates() || spec.External != nil || spec.Authorization.restricts() || c.extensions.inForce(t, l).exists() {
				return false
			}
			serving = append(serving, l.parent.gateway)
		}
	}
	return len(serving) > 0 && !slices.ContainsFunc(gateways, func(g *gateway) bool { return !slices.Contains(serving, g) })
}

// addFixedResponse adds a route that only responds with a status, and returns the targetRefs for it.
func addFixedResponse(s *migrate.Subject, name key.Name, r *gatewayv1.HTTPRoute, status int32) []targetRef {
	s.Add(object.HTTPRoute, name, r)
	refs := []targetRef{target{Key: keyOf(object.HTTPRoute, r)}.ref()}
	s.Add(kindTrafficPolicy, name, &trafficv1.TrafficPolicy{Spec: trafficv1.TrafficPolicySpec{TargetRefs: refs, DirectResponse: &trafficv1.DirectResponse{StatusCode: status}}})
	return refs
}
