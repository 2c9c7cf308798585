package nginx

import (
	"regexp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/report"
)

// properties holds the variables that a header or a redirect can have, but that no condition can test.
var properties = map[string]string{
	"msec": route.UnixTime, "time_iso8601": route.ISOTime, "time_local": route.LogTime,
	"server_protocol": route.Protocol, "server_addr": route.LocalAddress, "hostname": route.ProxyHostname,
	"remote_port": route.ClientPort, "realip_remote_addr": route.PeerAddress,
	"ssl_protocol": route.TLSVersion, "ssl_cipher": route.TLSCipher, "ssl_server_name": route.TLSServerName,
	"status": route.ResponseStatus, "upstream_addr": route.BackendAddress,
}

var entryVariable = regexp.MustCompile(`^(arg|cookie)_(\w+)$`)

// requestPart returns the source of a variable that only the request decides.
func requestPart(name string) (route.Part, bool) {
	switch found := entryVariable.FindStringSubmatch(name); {
	case len(found) > 0 && found[1] == "arg":
		return route.Part{Kind: route.Argument, Text: found[2]}, len(found[2]) <= route.MaxEntryName
	case found != nil:
		return route.Part{Kind: route.Cookie, Text: found[2]}, len(found[2]) <= route.MaxEntryName
	case name == "is_args":
		return route.Part{Kind: route.QueryMark, Text: "?"}, true
	case name == "content_type", name == "content_length":
		return route.Part{Kind: route.RequestHeader, Text: headerName(name)}, true
	}
	return route.Part{Kind: route.Property, Text: properties[name]}, properties[name] != ""
}

// checkQuery returns an error if a value reads a parameter of a query that the branch has replaced.
func (s state) checkQuery(v value) error {
	if s.changesQuery() && v.has(route.Argument, route.QueryMark) {
		return errChangedQuery
	}
	return nil
}

// checkCookies reports the request headers that read a cookie after Envoy has removed all of them.
func (x *run) checkCookies(s state, c route.HeaderChange) {
	if !slices.Contains(c.Remove, "cookie") {
		return
	}
	for _, h := range c.Computed {
		if slices.ContainsFunc(h.Value, func(p route.Part) bool { return p.Kind == route.Cookie }) {
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, s.at.ingress.field("configuration-snippet")), 0,
				"the cookie in the header %s is empty, because the snippet also replaces the header Cookie", h.Name))
		}
	}
}
