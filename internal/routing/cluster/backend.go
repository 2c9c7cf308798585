package cluster

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// computePort extracts one port, so that other changes to the Service do not propagate.
func (t *Clusters) computePort(c *incremental.Node, k key.Service) backend.Port {
	o, _ := store.Get[*corev1.Service](t.entries, c, k.Service.Object(object.Service))
	port := backend.ReadPort(k, o)
	if ip, err := netip.ParseAddr(port.External.Host); err == nil { // Envoy checks the addresses of a name
		if err := t.guard.Check(ip); err != nil {
			return backend.Port{Invalid: condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s: spec.externalName %s: %v", k.Service, ip, err)}
		}
	}
	return port
}

// computeBackend adds the name and validity of the port's BackendTLSPolicy. It omits the TLS settings,
// which affect only the cluster and not its routes.
func (t *Clusters) computeBackend(c *incremental.Node, k key.Service) backend.Port {
	port := t.port.Get(c, k)
	if !k.Traffic.UsesBackendTLS() {
		return port
	}
	by := t.policies.For(c, backendtls.Target{Service: k.Service, Port: port.Name})
	var invalid condition.Problem
	if by != (key.Name{}) {
		invalid = t.policies.Get(c, by).Invalid
	}
	port = port.WithPolicy(k, by, invalid)
	if !port.FromSecret {
		return port
	}
	if _, err := t.readSecret(c, k); err != nil {
		return backend.Port{Invalid: condition.Problemf(report.ReasonUnsupportedSetting, "TLS to Service %s: %v", k.Service, err)}
	}
	return port
}

// CheckURL returns a problem if requests for a URL must not be sent to a valid Service port. The cluster
// alone decides whether Envoy uses TLS, and that of an ExternalName Service resolves the URL's host.
func (t *Clusters) CheckURL(c *incremental.Node, k key.Service, u *url.URL) condition.Problem {
	port := t.backend.Get(c, k.Base())
	secure, implied := port.Policy != key.Name{}, "80"
	if secure {
		implied = "443"
	}
	authority := fmt.Sprintf("%s:%d", port.External.Host, k.Port)
	switch {
	case u.Scheme == "https" && !secure:
		return condition.Problemf(gatewayv1.RouteReasonUnsupportedProtocol, "the URL uses https, so Service %s needs a BackendTLSPolicy", k.Service)
	case !port.External.IsZero() && !strings.EqualFold(u.Hostname()+":"+cmp.Or(u.Port(), implied), authority):
		return condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s is of type ExternalName, so the URL must have its host and port, %s", k.Service, authority)
	}
	return condition.Problem{}
}
