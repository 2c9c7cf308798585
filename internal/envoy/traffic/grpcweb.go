package traffic

import (
	grpcwebv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/grpc_web/v3"

	"aether.io/aether/internal/envoy/stage"
)

// GRPCWebChain returns the filter that translates gRPC-Web. It runs first, so that a browser can read the status
// of a call that a later filter denies.
func GRPCWebChain() (stage.Chain, error) {
	chain, err := stage.New(stage.GRPCWeb, &grpcwebv3.GrpcWeb{})
	return chain.NeverPausing(), err
}
