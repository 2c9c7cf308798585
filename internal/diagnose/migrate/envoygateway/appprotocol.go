package envoygateway

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/migrate"
	"aether.io/aether/internal/model/object"
)

// keepPlaintext changes the appProtocol of a Service's port from wss to ws, unless the port has a BackendTLSPolicy.
// Envoy Gateway treats both values alike, whereas Aether requires TLS for wss. The Service is edited instead of copied,
// so a BackendTLSPolicy that the input lacks still applies.
func (c *converter) keepPlaintext(k object.Key, number gatewayv1.PortNumber) {
	old, exists := c.Objects[k].(*corev1.Service)
	if !exists {
		return
	}
	for i, port := range old.Spec.Ports {
		protocol := ptr.Deref(port.AppProtocol, "")
		isWSS := protocol == "kubernetes.io/wss" || protocol == group+"/wss"
		if port.Port != number || !isWSS || c.hasBackendTLS(k, port.Name) {
			continue
		}
		plain := strings.TrimSuffix(protocol, "s")
		edited := migrate.Edit(c.Conversion, object.Service, old)
		edited.Spec.Ports[i].AppProtocol = &plain
		c.Native(k).Differs(fmt.Sprintf("spec.ports[%d].appProtocol", i), "becomes %s, because Envoy Gateway sends plaintext without a BackendTLSPolicy; if the port expects TLS, keep the Service and add that policy", plain)
	}
}

// hasBackendTLS reports whether a BackendTLSPolicy targets a port of a Service.
func (c *converter) hasBackendTLS(service object.Key, port string) bool {
	isTarget := func(ref targetRef) bool {
		return object.Kind(ref.Kind) == object.Service && string(ref.Name) == service.Name && (ref.SectionName == nil || string(*ref.SectionName) == port)
	}
	return slices.ContainsFunc(migrate.All[*gatewayv1.BackendTLSPolicy](c.Conversion), func(p *gatewayv1.BackendTLSPolicy) bool {
		return p.Namespace == service.Namespace && slices.ContainsFunc(p.Spec.TargetRefs, isTarget)
	})
}
