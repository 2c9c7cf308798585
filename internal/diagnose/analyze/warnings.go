package analyze

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

// MayWarn reports whether [Warnings] can have a finding for a supported object, which may be nil.
func MayWarn(o object.Object) bool {
	_, isTLSPolicy := o.(*gatewayv1.BackendTLSPolicy)
	return isTLSPolicy || len(grpcRetryCodes(o)) > 0
}

// Warnings returns the findings that a running controller reports in addition to object statuses.
// They are a subset of the findings of [Run], and much cheaper, because they need no routing graph.
// The documents must be complete.
func Warnings(c Config, documents []Document) []Finding {
	c.Complete = true
	a := newAnalysis(c, documents)
	a.lintTargets()
	a.lintRetryCodes()
	return a.sorted()
}
