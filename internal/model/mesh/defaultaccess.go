package mesh

// DefaultAccess selects what happens to calls to a pod for which no AccessPolicy lists the allowed calls.
type DefaultAccess string

// Values of DefaultAccess.
const (
	DefaultAllow DefaultAccess = "allow"
	DefaultAudit DefaultAccess = "audit" // allow, and log and count the calls
	DefaultDeny  DefaultAccess = "deny"
)

// IsValid reports whether d is one of the values.
func (d DefaultAccess) IsValid() bool {
	return d == DefaultAllow || d == DefaultAudit || d == DefaultDeny
}

// DefaultAccessOf returns the value that the labels of a namespace select, or "" if they select none. An unknown
// value denies, so that a typo does not open access.
func DefaultAccessOf(labels map[string]string) DefaultAccess {
	value, set := labels[DefaultAccessLabel]
	if d := DefaultAccess(value); d.IsValid() || !set {
		return d
	}
	return DefaultDeny
}
