package ingress

import (
	"slices"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/routing/ingress/nginx"
)

const realIP = "x-real-ip"

var (
	// dialectHeaders are the request headers that the dialect IngressNginx replaces or removes in every rule.
	dialectHeaders = []string{realIP, "proxy", "x-scheme", "x-forwarded-scheme"}
	// originalHeaders are the copies that a Gateway makes only while it has an IngressClass with that dialect.
	originalHeaders = []string{"x-original-forwarded-for", "x-original-forwarded-host", hcm.OriginalRequestID}
)

// removeDialectHeaders removes the headers that backends of an Ingress can trust, unless a snippet decides their value.
// A fixed scheme would become wrong if the Gateway later trusted a proxy that ends TLS, so those headers are removed too.
func (r *rule) removeDialectHeaders(c *route.HeaderChange) {
	in := r.site.ingress
	if !in.nginx || !r.forwards() {
		return
	}
	for _, name := range slices.Concat(dialectHeaders, originalHeaders) {
		computed := slices.ContainsFunc(r.Request.Computed, func(h route.ComputedHeader) bool { return h.Name == name })
		switch {
		case computed, changes(*c, name):
		case name == in.http.Proxies.Header: // the Gateway accepts it only from trusted proxies
		case len(c.Remove) >= maxHeaders:
			in.Note(migrate.Warning, annotations, "a filter can remove only %d request headers, so backends can get a client's own %s", maxHeaders, name)
		default:
			c.Remove = append(c.Remove, name)
		}
	}
}

// noteDialect reports how the request headers and the proxy's own responses change for an Ingress.
func noteDialect(s *migrate.Section, in *source) {
	if !in.nginx || len(in.sites) == 0 {
		return
	}
	for _, from := range nginx.ConfigMaps(in.object) {
		s.Note(migrate.Warning, "", "the routes of Ingress %s do not follow changes to the headers in ConfigMap %s", in.name, from)
	}
	s.Note(migrate.Warning, "", "backends no longer get X-Scheme, X-Forwarded-Scheme, X-Original-Forwarded-For, X-Original-Forwarded-Host and "+
		"X-Original-Request-ID; the routes remove these and Proxy, so that no client can supply them; read the scheme from X-Forwarded-Proto")
	s.Note(migrate.Info, "", "a failed connection to a backend answers 503 instead of 502 or 504, also for error pages")
	s.Note(migrate.Warning, "", "a load balancer's check of /healthz reaches a route without hostnames, and needs one once the IngressClass is deleted")
	gateway := in.sites[0].VirtualHost.Table.Gateway
	if in.http.Proxies.Header == realIP {
		s.Note(migrate.Warning, "", "backends get X-Real-IP only from the trusted proxies of Gateway %s, which must replace a client's value", gateway)
	} else {
		s.Note(migrate.Warning, "", "backends no longer get X-Real-IP; the routes remove it, so that no client can supply it; "+
			"read the client address from X-Forwarded-For")
	}
	if in.http.Proxies.ReplaceHost {
		s.Note(migrate.Warning, "", "behind the trusted proxies of Gateway %s, X-Forwarded-Host no longer replaces the backend's Host, or the host in the redirect to HTTPS", gateway)
	}
	if in.http.Distrust() == "" {
		s.Note(migrate.Warning, "", "behind the trusted proxies of Gateway %s, X-Forwarded-For is the whole list instead of the client address; "+
			"a client can supply its first entries, so backends must count from its end", gateway)
	}
}

// readOriginalHeaders handles the conditions on variables such as $http_x_forwarded_for. Without an IngressClass of the
// dialect, the client alone decides whether they hold.
func (v *virtualHost) readOriginalHeaders(r *rule) {
	const why = "the condition on the header %s works only while the Gateway has an IngressClass with the dialect IngressNginx"
	for _, h := range slices.Clone(r.Headers) {
		switch {
		case !slices.Contains(originalHeaders, h.Name):
		case v.hasClass || !r.guarded:
			r.site.ingress.Note(migrate.Warning, r.field(), why+"; without one, a client can supply that header", h.Name)
		default:
			r.Headers = slices.DeleteFunc(r.Headers, func(o route.HeaderMatch) bool { return o == h })
			v.giveUp(r, why+"; the input has none", h.Name)
		}
	}
}
