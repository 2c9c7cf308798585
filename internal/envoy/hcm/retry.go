package hcm

import (
	matchingv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/matching/v3"

	"aether.io/aether/internal/envoy/wire"
)

// retryFilter is the name of the filter that marks idempotent requests.
const retryFilter = "aether.retry"

// retryIdempotent returns a filter that lets the router resend an idempotent request if the backend
// closes the connection or stream before it responds.
//
// An Envoy retry policy cannot have different conditions per method, but the router adds the
// conditions in this header to the policy and then removes the header. A CEL expression in the header's
// value would be shorter than the matcher, but costs about three times the CPU per request.
func retryIdempotent() (*matchingv3.ExtensionWithMatcher, error) {
	var p wire.Packer
	mark := requestMutations(set("x-envoy-retry-on", "reset", overwrite))
	filter := onlyIf(&p, methodIn(&p, wire.IdempotentMethods()...), retryFilter, mark)
	return filter, p.Err()
}
