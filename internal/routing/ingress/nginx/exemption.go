package nginx

import (
	"cmp"
	"slices"
	"strings"
)

// skipsAuthentication reports whether the class exempts the location from passwords and external checks.
func (l *location) skipsAuthentication() bool { return l.isListed(l.ingress.class.Spec.NoAuthPaths) }

// skipsHTTPSRedirect reports whether the class exempts the location from the redirect to HTTPS.
func (l *location) skipsHTTPSRedirect() bool {
	return l.isListed(l.ingress.class.Spec.NoTLSRedirectPaths)
}

// isListed reports whether the text of the location's path has one of the prefixes. The default covers ACME challenges.
func (l *location) isListed(prefixes []string) bool {
	if len(prefixes) == 0 {
		return l.isChallenge()
	}
	return l.kind != fromSnippet && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(cmp.Or(l.text, "/"), p) })
}

func (r *configReader) exemptions() {
	r.Ingress.NoAuthPaths = r.exemptPaths("no-auth-locations")
	r.Ingress.NoTLSRedirectPaths = r.exemptPaths("no-tls-redirect-locations")
}

func (r *configReader) exemptPaths(name string) (prefixes []string) {
	for _, item := range r.list(name) {
		if !strings.HasPrefix(item, "/") { // it matches no path
			continue
		}
		prefixes = append(prefixes, item)
		if short, has := strings.CutSuffix(item, "/"); has && short != "" {
			r.differs(name, "%q does not exempt the requests under an Ingress path %q; remove the final slash to exempt that path", item, short)
		}
	}
	if _, isSet := r.data[name]; isSet && len(prefixes) == 0 {
		r.differs(name, "the list has no path, but ACME challenges stay exempt")
	}
	return prefixes
}
