package route

import (
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// Direct is a response that the proxy sends instead of forwarding a request.
type Direct struct {
	Status            uint32
	Body, ContentType string
}

// Validate returns a *check.InvalidError for a response that HTTP does not allow.
func (d Direct) Validate() error {
	switch {
	case d.Status < 200 || d.Status > 599 || d.Status/100 == 3: // Envoy would redirect to the request's own URL
		return check.Invalid("statusCode", "must be from 200 to 299 or from 400 to 599; use redirects for a redirect")
	case d.Body != "" && (d.Status == 204 || d.Status == 205):
		return check.Invalid("body", "is not allowed with status %d", d.Status)
	}
	return check.Within("contentType", checkValue(d.ContentType))
}

// encode uses a format for the body, because a plain one above 4 KiB would need a setting for the whole scope.
func (d Direct) encode(m *routev3.Route) error {
	action := Respond(d.Status)
	m.Action = action
	if d.Body != "" {
		action.DirectResponse.BodyFormat = &corev3.SubstitutionFormatString{
			Format: &corev3.SubstitutionFormatString_TextFormatSource{TextFormatSource: wire.Text(literal(d.Body))},
		}
	}
	var p wire.Packer
	if d.Status == 421 {
		hcm.Reconnect(&p, m)
	}
	return p.Err()
}

// headers returns the header changes that precede those of the rule.
func (d Direct) headers() HeaderChange {
	if d.Body == "" {
		return HeaderChange{}
	}
	return HeaderChange{Set: []Header{{Name: "content-type", Value: d.ContentType}}}
}
