package httprule

import (
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
)

// omitManaged removes the changes that set a header that controls a proxy, and the changes to connection-level
// headers that are safe to ignore. It returns the names of those headers. Validation rejects the remaining changes
// to connection-level headers.
func omitManaged(c *route.HeaderChange, ofRequest bool) (omitted []string) {
	controls := hcm.ControlsResponse
	if ofRequest {
		controls = hcm.ControlsRequest
	}
	omitIf := func(managed bool, name string) bool {
		if managed && !slices.Contains(omitted, name) {
			omitted = append(omitted, name)
		}
		return managed
	}
	omit := func(h route.Header) bool { return omitIf(controls(h.Name) || isIgnorable(h, ofRequest), h.Name) }
	c.Set, c.Add = slices.DeleteFunc(c.Set, omit), slices.DeleteFunc(c.Add, omit)
	c.Remove = slices.DeleteFunc(c.Remove, func(name string) bool { return omitIf(isIgnorable(route.Header{Name: name}, ofRequest), name) })
	return omitted
}

// Manages reports whether the proxy manages a header, so that routes cannot change it.
func Manages(name string, ofRequest bool) bool {
	return slices.Contains(hcm.Framing(), name) || isIgnorable(route.Header{Name: name}, ofRequest) || name == hcm.ScopeHeader ||
		ofRequest && hcm.ControlsRequest(name) || !ofRequest && hcm.ControlsResponse(name)
}

// isIgnorable reports whether a header change concerns only connection handling, which the proxy
// manages itself. An empty value stands for a removal. A change that describes the body or blocks
// upgrades is not ignorable.
func isIgnorable(h route.Header, ofRequest bool) bool {
	switch value := strings.ToLower(h.Value); h.Name {
	case "connection", "keep-alive", "proxy-connection", "te", "trailer":
		return true
	case "transfer-encoding":
		return value == "" || value == "chunked" || value == "identity"
	case "upgrade":
		return !ofRequest || value == "websocket"
	case "content-length":
		return !ofRequest && value == ""
	}
	return false
}
