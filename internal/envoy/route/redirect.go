package route

import (
	"slices"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
)

func redirectCodes() map[uint32]routev3.RedirectAction_RedirectResponseCode {
	return map[uint32]routev3.RedirectAction_RedirectResponseCode{
		301: routev3.RedirectAction_MOVED_PERMANENTLY,
		302: routev3.RedirectAction_FOUND,
		303: routev3.RedirectAction_SEE_OTHER,
		307: routev3.RedirectAction_TEMPORARY_REDIRECT,
		308: routev3.RedirectAction_PERMANENT_REDIRECT,
	}
}

// RedirectStatus returns the HTTP status of an Envoy redirect code, or 0 if the code is unknown.
func RedirectStatus(code routev3.RedirectAction_RedirectResponseCode) uint32 {
	for status, known := range redirectCodes() {
		if known == code {
			return status
		}
	}
	return 0
}

// redirects returns the routes that implement the share's redirect.
//
// Envoy copies the port in the request's Host header to Location. It can replace that port but cannot
// remove it. To omit the port on an exact virtual host, the redirect sets the hostname explicitly. On
// a wildcard host, an extra route matches requests that include a port and replaces it with the
// scheme's default port.
func (s share) redirects(vhost Host, method []*routev3.HeaderMatcher) []*routev3.Route {
	d := *s.Redirect
	port, defaultPort := d.port(vhost)
	if port == defaultPort {
		port = 0
	}
	if port == 0 && d.Host == "" && vhost.Name != "" && !strings.HasPrefix(vhost.Name, "*") {
		d.Host = vhost.Name
	}
	plain := &routev3.Route{
		Name: s.Name, Match: s.match(method...),
		Action: &routev3.Route_Redirect{Redirect: d.encode(s.Path, port)},
	}
	if port != 0 || d.Host != "" {
		return []*routev3.Route{plain}
	}
	with := s.match(slices.Concat(method, []*routev3.HeaderMatcher{matchHeader(":authority", wire.String(`.*:[0-9]+`, true))})...)
	return []*routev3.Route{{
		Name: s.Name + routename.Port, Match: with,
		Action: &routev3.Route_Redirect{Redirect: d.encode(s.Path, defaultPort)},
	}, plain}
}

// port returns the port to redirect to and the default port of the target scheme. It follows the
// Gateway API's rules for HTTPRequestRedirectFilter.port.
func (d Redirect) port(vhost Host) (port, defaultPort uint32) {
	defaultPort = 80
	if d.Scheme == "https" || d.Scheme == "" && vhost.Secure {
		defaultPort = 443
	}
	switch {
	case d.Port != 0:
		return d.Port, defaultPort
	case d.Scheme == "" && vhost.Port != 0:
		return vhost.Port, defaultPort
	}
	return defaultPort, defaultPort
}

func (d Redirect) encode(p PathMatch, port uint32) *routev3.RedirectAction {
	m := &routev3.RedirectAction{HostRedirect: d.Host, PortRedirect: port, ResponseCode: redirectCodes()[d.Status]}
	if d.Scheme != "" {
		m.SchemeRewriteSpecifier = &routev3.RedirectAction_SchemeRedirect{SchemeRedirect: d.Scheme}
	}
	if c := d.Path.Capture; c != nil {
		m.PathRewriteSpecifier = &routev3.RedirectAction_RegexRewrite{RegexRewrite: substitute(c.regex, c.expansion)}
	}
	switch d.Path.Kind {
	case ReplacePath:
		m.PathRewriteSpecifier = &routev3.RedirectAction_PathRedirect{PathRedirect: d.Path.fullPath()}
	case ReplacePrefix:
		text, expression := d.Path.prefix(p)
		switch {
		case text != "":
			m.PathRewriteSpecifier = &routev3.RedirectAction_PrefixRewrite{PrefixRewrite: text}
		case expression != nil:
			m.PathRewriteSpecifier = &routev3.RedirectAction_RegexRewrite{RegexRewrite: expression}
		}
	case TrimSlash:
		m.PathRewriteSpecifier = &routev3.RedirectAction_RegexRewrite{RegexRewrite: substitute("/$", "")}
	case KeepPath:
	}
	return m
}
