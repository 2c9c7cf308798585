package stage

import (
	"io"
	"net"
	"net/http"
	"strconv"

	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/extproc"
)

// Handler returns the handler that replaces the echo server at an endpoint, or nil if there is none.
func Handler(e *example.Example, at Endpoint) (http.Handler, error) {
	switch b := e.Backends[at.Slice]; {
	case b.Role == example.Authorizer:
		return authserver.Authorizer(), nil
	case b.Role == example.OIDCProvider:
		return authserver.NewProvider(net.JoinHostPort(at.Address, strconv.Itoa(at.Port)))
	case b.Role == example.Processor:
		return extproc.Redactor(), nil
	case b.Body != "":
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, b.Body) }), nil
	}
	return nil, nil
}
