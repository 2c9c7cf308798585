package gateway

import (
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// Validation returns the client certificate validation for a port, or nil if there is none. A perPort
// entry replaces the default, even if the entry is empty.
func (g Gateway) Validation(port uint32) *gatewayv1.FrontendTLSValidation {
	if g.Frontend == nil {
		return nil
	}
	if i := g.perPortIndex(port); i >= 0 {
		return g.Frontend.PerPort[i].TLS.Validation
	}
	return g.Frontend.Default.Validation
}

// FrontendPath returns the path of the TLS settings from which Validation reads a port's validation.
func (g Gateway) FrontendPath(port uint32) string {
	if i := g.perPortIndex(port); i >= 0 {
		return fmt.Sprintf("spec.tls.frontend.perPort[%d].tls", i)
	}
	return "spec.tls.frontend.default"
}

// perPortIndex returns the index of a port's entry in spec.tls.frontend.perPort, or -1.
func (g Gateway) perPortIndex(port uint32) int {
	if g.Frontend == nil {
		return -1
	}
	return slices.IndexFunc(g.Frontend.PerPort, func(p gatewayv1.TLSPortConfig) bool { return uint32(p.Port) == port })
}

// Insecure reports whether the default or any port uses AllowInsecureFallback.
func (g Gateway) Insecure() bool {
	if g.Frontend == nil {
		return false
	}
	all := []gatewayv1.TLSConfig{g.Frontend.Default}
	for _, p := range g.Frontend.PerPort {
		all = append(all, p.TLS)
	}
	for _, c := range all {
		if c.Validation != nil && c.Validation.Mode == gatewayv1.AllowInsecureFallback {
			return true
		}
	}
	return false
}
