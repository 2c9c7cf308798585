package kind

import (
	"slices"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	runtimev3 "github.com/envoyproxy/go-control-plane/envoy/service/runtime/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy"
)

// Mark adds harmless metadata to an encoded scope, so that Envoy sees it as changed.
//
// Envoy rejects a response of scopes as a whole, but records the scopes before the invalid one as
// applied. If resent unchanged, they would be skipped. Mark relies on protobuf merging concatenated
// messages.
func Mark(scope []byte, nonce string) []byte {
	m := &routev3.ScopedRouteConfiguration{RouteConfiguration: &routev3.RouteConfiguration{Metadata: &corev3.Metadata{
		FilterMetadata: map[string]*structpb.Struct{"aether.offer": {Fields: map[string]*structpb.Value{
			"nonce": structpb.NewStringValue(nonce),
		}}},
	}}}
	out, err := proto.MarshalOptions{}.MarshalAppend(slices.Clone(scope), m)
	if err != nil {
		return scope // unreachable: all strings are ASCII
	}
	return out
}

// Empty returns a placeholder for a missing resource that Envoy would otherwise wait for. It returns
// nil for kinds whose missing resources are sent as removals.
func Empty(k Kind, name string) *anypb.Any {
	var m proto.Message
	switch k {
	case Endpoints:
		m = &endpointv3.ClusterLoadAssignment{ClusterName: name}
	case Runtime:
		m = &runtimev3.Runtime{Name: name}
	case Filters: // a removal would stop Envoy's fetch timeout, and leave the listener warming forever
		closing, err := envoy.ClosingProxy(name)
		if err != nil {
			return nil // not expected: only the name varies, and Envoy has accepted it
		}
		m = closing
	case Clusters, Secrets, Scopes, Listeners:
		return nil
	}
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil // the name is not UTF-8, so Envoy cannot have requested it
	}
	return &anypb.Any{TypeUrl: k.TypeURL(), Value: value}
}
