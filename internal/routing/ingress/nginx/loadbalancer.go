package nginx

import (
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// forwardedHostVariable is the Host that ingress-nginx sends by default.
const forwardedHostVariable = "$best_http_host"

// forwardsHost reports whether the backends of a rule get X-Forwarded-Host as their Host.
func (x *run) forwardsHost(s state, r *expansion.Rule) bool {
	if !x.site.ReplaceHost || s.at.ingress.ownHost || r.Rewrite.Host != "" {
		return false
	}
	list := slices.Clone(s.blocks[0].proxiedTo(r.HTTP2))
	for _, b := range x.contexts(s) {
		list = append(list, b.input...)
	}
	for _, h := range list {
		switch {
		case h.name == "host" && h.value != forwardedHostVariable:
			return false
		case h.name == hcm.ForwardedHost: // Envoy would read the snippet's value
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, h.field), 0, "the snippet changes X-Forwarded-Host, so that header does not replace the backend's Host"))
			return false
		}
	}
	return true
}

// httpsRedirectHeaders returns the changes to a redirect to HTTPS.
func (x *run) httpsRedirectHeaders(s state) route.HeaderChange {
	c := changes{x.responseHeaders(s, 308)}
	if x.site.ReplaceHost {
		host := value{{Part: route.Part{Kind: route.ForwardedHostname}}}
		c.set("location", constant("https://").then(host).then(fromHeader(route.Target)))
	}
	return c.HeaderChange
}

// healthCheck returns the rule that keeps health checks from a location for all hosts and paths. It has the rank of that
// location, so it takes no requests from other routes. In nginx, a regular expression for / precedes it.
func (x *run) healthCheck(l *location) []expansion.Rule {
	if x.site.Host != hostname.Any || x.site.Portable || x.server.regex || l.match != literal(route.PathPrefix, "/") {
		return nil
	}
	r := expansion.Rule{
		Name: l.name, Rank: l.rank, Path: route.PathMatch{Value: hcm.HealthPath},
		Direct: &route.Direct{Status: 200, ContentType: "text/html"}, Unlogged: true, Policies: x.policies(l.ingress),
	}
	r.Public = true
	r.Auth = &configv1.AuthPolicySpec{Public: true}
	return []expansion.Rule{r}
}
