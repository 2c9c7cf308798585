package kube

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/gatewayfields"
)

// wireObject decodes a kind whose fields differ between the supported Gateway API releases.
type wireObject interface{ decoded() object.Object }

type (
	wireGateway     struct{ gatewayv1.Gateway }
	wireListenerSet struct{ gatewayv1.ListenerSet }
	wireHTTPRoute   struct{ gatewayv1.HTTPRoute }
	wireGRPCRoute   struct{ gatewayv1.GRPCRoute }
)

// newWire returns the constructor of the type into which the client decodes a kind.
func newWire(d object.Descriptor) func() object.Object {
	switch d.New().(type) {
	case *gatewayv1.Gateway:
		return func() object.Object { return &wireGateway{} }
	case *gatewayv1.ListenerSet:
		return func() object.Object { return &wireListenerSet{} }
	case *gatewayv1.HTTPRoute:
		return func() object.Object { return &wireHTTPRoute{} }
	case *gatewayv1.GRPCRoute:
		return func() object.Object { return &wireGRPCRoute{} }
	}
	return d.New
}

func (w *wireGateway) decoded() object.Object     { return &w.Gateway }
func (w *wireListenerSet) decoded() object.Object { return &w.ListenerSet }
func (w *wireHTTPRoute) decoded() object.Object   { return &w.HTTPRoute }
func (w *wireGRPCRoute) decoded() object.Object   { return &w.GRPCRoute }

func (w *wireGateway) UnmarshalJSON(data []byte) error {
	return gatewayfields.Unmarshal(data, w.decoded())
}

func (w *wireListenerSet) UnmarshalJSON(data []byte) error {
	return gatewayfields.Unmarshal(data, w.decoded())
}

func (w *wireHTTPRoute) UnmarshalJSON(data []byte) error {
	return gatewayfields.Unmarshal(data, w.decoded())
}

func (w *wireGRPCRoute) UnmarshalJSON(data []byte) error {
	return gatewayfields.Unmarshal(data, w.decoded())
}
