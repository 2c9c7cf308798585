package hcm

import (
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Original is a part of the request that Envoy's router rewrites in place. A route that rewrites it first saves it
// in the filter state, for access logs and spans. The router's own x-envoy-original-* headers would reach backends.
type Original struct{ key, command, parameter string }

// OriginalHost returns the Host header.
func OriginalHost() Original { return Original{"aether.host", "REQ", ":AUTHORITY"} }

// OriginalPath returns the path without the query, which often contains secrets.
func OriginalPath() Original { return Original{"aether.path", "PATH", "NQ:PATH"} }

// Save returns the filter state entry for the current value.
func (o Original) Save() *valuev3.FilterStateValue {
	return wire.FilterState(o.key, "envoy.string", o.current())
}

func (o Original) current() string { return "%" + o.command + "(" + o.parameter + ")%" }

// original formats the saved value, or else the current one.
func (t telemetry) original(o Original) string {
	if !t.saves {
		return o.current()
	}
	return `%COALESCE({"operators":[{"command":"FILTER_STATE","param":"` + o.key + `:PLAIN"},` +
		`{"command":"` + o.command + `","param":"` + o.parameter + `"}]})%`
}
