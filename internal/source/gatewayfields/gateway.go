package gatewayfields

import (
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/gateway"
)

type gatewaySpec struct {
	BackendTLS *gatewayv1.GatewayBackendTLS `json:"backendTLS"` // until v1.3
	Listeners  []listener                   `json:"listeners"`
	Addresses  []struct {
		Routability string `json:"routability"` // since v1.7
	} `json:"addresses"`
}

type listener struct {
	TLS struct {
		FrontendValidation *struct{} `json:"frontendValidation"` // until v1.3; its successor applies to a whole port
	} `json:"tls"`
	Filters struct {
		Requests []struct{} `json:"requests"` // since v1.7
	} `json:"filters"`
}

// mark returns the listener's TLS settings, with a marker if it has an unsupported field.
func (l listener) mark(tls *gatewayv1.ListenerTLSConfig) *gatewayv1.ListenerTLSConfig {
	var option gatewayv1.AnnotationKey
	switch {
	case l.TLS.FrontendValidation != nil:
		option = gateway.FrontendValidationOption
	case len(l.Filters.Requests) > 0:
		option = gateway.FiltersOption
	default:
		return tls
	}
	marked := ptr.Deref(tls, gatewayv1.ListenerTLSConfig{})
	marked.Options = map[gatewayv1.AnnotationKey]gatewayv1.AnnotationValue{option: "set"}
	return &marked
}

func readGateway(data []byte, spec *gatewayv1.GatewaySpec) error {
	other, err := specOf[gatewaySpec](data)
	if err != nil {
		return err
	}
	if other.BackendTLS != nil && spec.TLS == nil {
		spec.TLS = &gatewayv1.GatewayTLSConfig{Backend: other.BackendTLS}
	}
	for i, l := range other.Listeners {
		spec.Listeners[i].TLS = l.mark(spec.Listeners[i].TLS)
	}
	for i, a := range other.Addresses {
		if a.Routability != "" {
			spec.Addresses[i].Type = new(gateway.RoutabilityAddress)
		}
	}
	return nil
}

func readListenerSet(data []byte, spec *gatewayv1.ListenerSetSpec) error {
	other, err := specOf[gatewaySpec](data)
	if err != nil {
		return err
	}
	for i, l := range other.Listeners {
		spec.Listeners[i].TLS = l.mark(spec.Listeners[i].TLS)
	}
	return nil
}
