package backend

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// NoService returns the problem of a reference to a Service that does not exist.
func NoService(n key.Name) condition.Problem {
	return condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s does not exist", n).About(n.Object(object.Service))
}

// NoPort returns the problem of a reference to a port that a Service lacks.
func NoPort(k key.Service, protocol corev1.Protocol) condition.Problem {
	p := condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s has no %s port %d", k.Service, protocol, k.Port)
	return p.About(k.Service.Object(object.Service)).With(condition.NoPort)
}

// NoNamedPort is [NoPort] for the name of a TCP port.
func NoNamedPort(n key.Name, port string) condition.Problem {
	p := condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s has no TCP port named %q", n, port)
	return p.About(n.Object(object.Service)).With(condition.NoPort)
}

// NoEndpoints returns the problem of a Service port without endpoints. result says what happens to its traffic.
func NoEndpoints(k key.Service, result, cause string) condition.Problem {
	effect := fmt.Sprintf("Service %s port %d has no endpoints, so %s", k.Service, k.Port, result)
	return condition.Problem{Reason: string(ReasonNoEndpoints), Message: effect + ": " + cause, Effect: effect, Ref: k.Service.Object(object.Service)}
}
