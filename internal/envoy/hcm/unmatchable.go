package hcm

import (
	"regexp"
	"slices"
	"strings"
)

// Unmatchable returns the reason why no request can have a header with the given value when Envoy
// selects its route, or "" if a request can. name must be in lower case.
func (c Config) Unmatchable(name, value string, isRegex bool) string {
	accepts := func(candidate string) bool { // ignores case, because clients choose it
		if !isRegex {
			return strings.EqualFold(value, candidate)
		}
		matched, err := regexp.MatchString("(?i)^(?:"+value+")$", candidate)
		return matched || err != nil
	}
	switch {
	case name == "upgrade" && c.AnyUpgrade:
		if !isRegex && isForbiddenUpgrade(value) {
			return "the protocol would let clients bypass routes"
		}
	case name == "upgrade" && !slices.ContainsFunc(c.upgrades(), accepts):
		return "the protocol is not listed in GatewayParameters clients.upgrades"
	case name == "te" && !accepts("trailers"):
		return `the proxy removes every value except "trailers"`
	case name == "connection" && !isRegex && !strings.Contains(strings.ToLower(value), "upgrade"):
		return "the proxy removes it from all requests except upgrades"
	case name == "expect" && !isRegex && accepts("100-continue"):
		return "the proxy answers and removes it before routing"
	}
	return c.removal(name)
}

// removal returns the reason why a header never reaches routing, whatever its value, or "".
func (c Config) removal(name string) string {
	const always = "the proxy always removes it before routing"
	if name == ClientAddressHeader && c.addressSource() == fromRanges {
		return "the proxy does not set it for the requests of GatewayParameters clients.trustedProxies"
	}
	switch name {
	case "x-forwarded-for", "x-forwarded-host", "x-forwarded-port", "x-forwarded-proto", ClientAddressHeader:
		return "" // the proxy sets them before routing
	case "keep-alive", "proxy-connection", "transfer-encoding", "x-forwarded-client-cert":
		return always
	}
	const allow = "; set GatewayParameters clients.headersWithUnderscores to Allow"
	switch underscore := strings.Contains(name, "_"); {
	case strings.HasPrefix(name, envoyHeaders), aliases.MatchString(name):
		return always
	case underscore && c.Underscores == DropUnderscores:
		return "headers with an underscore are dropped" + allow
	case underscore && c.Underscores == RejectUnderscores:
		return "requests with an underscore in a header name are rejected" + allow
	case slices.ContainsFunc(c.CertificateHeaders, func(h CertificateHeader) bool { return h.Name == name }):
		return "" // the proxy sets it before routing
	case c.Distrust() != "" && (name == c.Proxies.Header || strings.HasPrefix(name, forwardedHeaders) || name == "forwarded" || name == "x-real-ip"):
		return "forwarding headers are removed " + c.Distrust()
	case c.Collector && name == traceState:
		return "trace context is hidden from routing while a telemetry collector is configured"
	}
	return ""
}
