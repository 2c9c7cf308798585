package hcm

// keyEnd is the separator at which Envoy truncates ScopeHeader. A request's scope key therefore never
// contains it, regardless of client input or the fallback script.
const keyEnd = ":"

// ProbeKey returns the key and name for a probe copy of the scope with the given key. Envoy validates
// the copy like any other scope, but no request can reach it because the key contains keyEnd. Any
// other character could be supplied in a Host header.
func ProbeKey(key string) string { return key + keyEnd + "trial" }
