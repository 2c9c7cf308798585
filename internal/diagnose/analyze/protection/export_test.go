package protection

import (
	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// Enforced returns the AuthPolicies for the first rule of a route, on its first listener.
func Enforced(in Input, route object.Key) []*configv1.AuthPolicy {
	f := &finder{Input: in}
	f.authPolicies = f.indexPolicies(object.AuthPolicy)
	return f.enforced(f.sitesOf(route)[0])
}
