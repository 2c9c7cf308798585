package compare

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// headerClass selects how a response header is compared and shown.
type headerClass int

const (
	unknownHeader  headerClass = iota // its value may be a secret
	ignoredHeader                     // it describes the connection, the time or the proxy
	volatileHeader                    // only its presence is compared
	listHeader                        // the order and case of its elements have no meaning
	publicHeader
)

func classify(name string) headerClass {
	switch name {
	case "age", "connection", "content-length", "date", "keep-alive", "server", "transfer-encoding", "x-envoy-upstream-service-time":
		return ignoredHeader
	case "expires", "server-timing", "traceparent", "x-correlation-id", "x-request-id", "x-response-time", "x-runtime":
		return volatileHeader
	case "access-control-allow-headers", "access-control-allow-methods", "access-control-expose-headers", "allow", "cache-control", "vary":
		return listHeader
	case "accept-ranges", "access-control-allow-credentials", "access-control-allow-origin", "access-control-max-age", "alt-svc",
		"clear-site-data", "content-encoding", "content-language", "content-security-policy", "content-security-policy-report-only",
		"content-type", "cross-origin-embedder-policy", "cross-origin-opener-policy", "cross-origin-resource-policy", "location",
		"permissions-policy", "pragma", "referrer-policy", "strict-transport-security", "www-authenticate", "x-content-type-options",
		"x-frame-options", "x-permitted-cross-domain-policies", "x-robots-tag", "x-xss-protection":
		return publicHeader
	}
	return unknownHeader
}

// nonce matches the random parts of a Content-Security-Policy and of an authentication challenge.
var nonce = regexp.MustCompile(`(?i)('nonce-|\b(?:nonce|opaque)="?|\b(?:negotiate|ntlm) )[^'",]+`)

// headerProperties returns the protocol, the redirect, the cookies and the other headers of a response.
func (rules Rules) headerProperties(base *url.URL, r Response, randomCookies map[string]bool) properties {
	out := properties{{kind: Protocol}: public(r.Protocol)}
	target := r.redirect(base)
	for name, values := range r.Header {
		name = strings.ToLower(name)
		text := strings.Join(values, ", ")
		switch {
		case classify(name) == ignoredHeader, containsFold(rules.IgnoredHeaders, name), r.Status >= 300 && describesErrorPage(name, text):
		case name == "set-cookie":
			out.addCookies(values, randomCookies)
		case name == "location" && target != nil && len(values) == 1:
			out.addRedirect(*target)
		default:
			out[property{Header, name}] = rules.headerValue(name, text)
		}
	}
	return out
}

func (rules Rules) headerValue(name, text string) value {
	switch classify(name) {
	case volatileHeader:
		return private("")
	case listHeader:
		elements := strings.Fields(strings.ToLower(strings.ReplaceAll(text, ",", " ")))
		slices.Sort(elements)
		return public(strings.Join(slices.Compact(elements), ", "))
	case publicHeader:
		return public(nonce.ReplaceAllString(text, "${1}*"))
	default:
		v := private(text)
		if containsFold(rules.ShownHeaders, name) {
			v.shown = public(text).shown
		}
		return v
	}
}

// describesErrorPage reports whether a header can belong to a proxy's own page. nginx writes HTML for its redirects and
// errors, and Envoy writes plain text or nothing.
func describesErrorPage(name, text string) bool {
	return name == "content-encoding" || name == "content-type" && (strings.HasPrefix(text, "text/html") || strings.HasPrefix(text, "text/plain"))
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}
