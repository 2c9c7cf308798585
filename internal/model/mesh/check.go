package mesh

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	meshv1 "aether.io/aether/api/mesh/v1"
)

// Check is the part of a [Rule] that the agent's auth service reads (ADR 0093). A request passes the check of an
// Allow rule if it meets the condition, and that of a Deny rule if it certainly does not. Without an answer of the
// agent, a request passes no check.
type Check struct {
	Kind    CheckKind `json:"kind"`
	Spec    string    `json:"spec,omitempty"`    // JSON of a type of package envoy/auth
	Headers []string  `json:"headers,omitempty"` // SettingsCheck only: the request headers that the policy sets
}

// CheckKind says what a Check holds. No request passes a check of an unknown kind.
type CheckKind string

// Values of CheckKind.
const (
	// TokenCheck is a condition on the request's token.
	TokenCheck CheckKind = "token"
	// ExternalCheck makes a Deny rule match unless the policy's authorization service approves the request.
	ExternalCheck CheckKind = "external"
	// SettingsCheck is no condition. Its rule holds a policy's providers and authorization service, and denies the
	// opaque calls to the ports of the policy's other checks. As a Deny rule, it is never omitted to fit a limit.
	SettingsCheck CheckKind = "settings"
)

const (
	specPerGrant    = 2 << 10 // bytes
	headersPerGrant = 8
)

// IsCondition reports whether a token or an authorization service decides if the rule matches. c may be nil.
func (c *Check) IsCondition() bool { return c != nil && c.Kind != SettingsCheck }

func (c *Check) size() int {
	if c == nil {
		return 0
	}
	return len(c.Spec)/specPerGrant + len(c.Headers)/headersPerGrant
}

// Policy returns the name of the rule's AccessPolicy.
func (r Rule) Policy() string {
	name, _, _ := strings.Cut(r.Name, "/")
	return name
}

// checkMatches reports whether the rule's check, if it has one, lets it match a call.
func (r Rule) checkMatches(c Call, deny bool) bool {
	return !r.Check.IsCondition() || slices.Contains(c.Passed, r.Name) != deny
}

// Checked returns the rules that have a check.
func (r *Rules) Checked() []Rule {
	return slices.DeleteFunc(r.requestRules(), func(rule Rule) bool { return rule.Check == nil })
}

// Passing returns the call as if it had passed all checks of the rules.
func (r *Rules) Passing(c Call) Call {
	c.Passed = nil
	for _, rule := range r.Checked() {
		c.Passed = append(c.Passed, rule.Name)
	}
	return c
}

// IdentityHeaders returns the request headers that the checks set, sorted.
func (r *Rules) IdentityHeaders() (names []string) {
	for _, rule := range r.Checked() {
		names = append(names, rule.Check.Headers...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (c *Check) encode() *meshv1.Check {
	if c == nil {
		return nil
	}
	return &meshv1.Check{Kind: string(c.Kind), Spec: c.Spec, Headers: c.Headers}
}

var identityHeader = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,63}$`)

func (d *decoder) check(path string, rule *meshv1.Rule) *Check {
	m := rule.GetCheck()
	if m == nil {
		return nil
	}
	d.require(len(rule.GetRequests()) > 0, path+".requests", "must not be empty in a rule with a check")
	for _, name := range m.GetHeaders() {
		d.require(identityHeader.MatchString(name), path+".check.headers", fmt.Sprintf("%q is not a header name in lower case", name))
	}
	return &Check{Kind: CheckKind(m.GetKind()), Spec: m.GetSpec(), Headers: m.GetHeaders()}
}
