package suggest

import (
	"maps"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/mesh/observe"
)

// Addition holds the fields to add to the spec of a policy, so that it allows some traffic. It encodes as those fields.
type Addition struct {
	// The fields of an AccessPolicy.
	Rules          []configv1.AccessPolicyRule `json:"rules,omitempty"`
	PlaintextPorts []configv1.PlaintextPort    `json:"plaintextPorts,omitempty"`

	// The fields of an EgressPolicy.
	Allow            []configv1.EgressRule `json:"allow,omitempty"`
	AllowClusterPods bool                  `json:"allowClusterPods,omitempty"`

	// Notes explain what else the fields allow, or why there are none. Each is one line of printable ASCII.
	Notes []string `json:"-"`
}

// IsEmpty reports whether no field can allow the traffic.
func (a Addition) IsEmpty() bool {
	return len(a.Rules)+len(a.PlaintextPorts)+len(a.Allow) == 0 && !a.AllowClusterPods
}

// AllowCall returns the rule of an AccessPolicy that allows a call. A Deny rule still takes precedence.
func (c *Cluster) AllowCall(call observe.Call) Addition {
	n := notes{}
	rules := c.accessRules([]observe.Call{call}, nil, n)
	return Addition{Rules: rules, Notes: n.sorted()}
}

// AllowPlaintext returns the entry of an AccessPolicy that allows a caller without an identity.
func (c *Cluster) AllowPlaintext(caller observe.Plaintext) Addition {
	n := notes{}
	ports := c.plaintextPorts([]observe.Plaintext{caller}, n)
	return Addition{PlaintextPorts: ports, Notes: n.sorted()}
}

// AllowOutside returns the fields of an EgressPolicy that allow a destination, even if it is Denied.
func (c *Cluster) AllowOutside(o observe.Outside) Addition {
	o.Denied = false
	n := notes{}
	d := c.destinations([]observe.Outside{o}, hints{}, n)
	rules := egressRules(d.list, n)
	return Addition{Allow: rules, AllowClusterPods: d.pods, Notes: n.sorted()}
}

func (n notes) sorted() []string { return slices.Sorted(maps.Keys(n)) }
