package route

// OwnPath matches requests that the filters of a policy answer themselves, such as the callback of a login. With a
// header or query condition it precedes all routes of a host, and otherwise it follows them.
type OwnPath struct {
	Name    string // unique within the policy
	Path    string // matched exactly
	Headers []HeaderMatch
	Query   []QueryMatch
}
