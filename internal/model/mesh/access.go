package mesh

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// MaxGrants limits the grants of one pod, because each is a filter chain in the node's Envoy.
const MaxGrants = 256

// Grant allows callers to reach a port of a pod.
type Grant struct {
	// Principal is a SPIFFE ID, or one of the prefixes that [Principals] returns. A prefix ends with "/".
	Principal string `json:"principal"`
	Port      uint32 `json:"port,omitempty"` // 0 means all ports
}

// Compare orders grants by principal, then port.
func (g Grant) Compare(o Grant) int {
	return cmp.Or(cmp.Compare(g.Principal, o.Principal), cmp.Compare(g.Port, o.Port))
}

// IsPrefix reports whether the principal stands for all identities that start with it.
func (g Grant) IsPrefix() bool { return strings.HasSuffix(g.Principal, "/") }

// Covers reports whether g allows every call that o allows.
func (g Grant) Covers(o Grant) bool {
	return (g.Port == 0 || g.Port == o.Port) && (g.Principal == o.Principal || g.IsPrefix() && strings.HasPrefix(o.Principal, g.Principal))
}

// Principals returns the principals that match an identity: the identity itself, the prefix of its
// namespace's ServiceAccounts, and the prefix of its trust domain.
func Principals(identity string) []string {
	const scheme = "spiffe://"
	domain, _, _ := strings.Cut(strings.TrimPrefix(identity, scheme), "/")
	return []string{identity, identity[:strings.LastIndex(identity, "/")+1], scheme + domain + "/"}
}

// Hint returns the ALPN entry with which a caller announces a principal (ADR 0053). It is a hash, because an
// entry is limited to 255 bytes.
func Hint(principal string) string {
	sum := sha256.Sum256([]byte(principal))
	return fmt.Sprintf("from-%x", sum[:8])
}

// StreamALPN returns the ALPN list with which an identity opens a TCP stream to a pod.
func StreamALPN(identity string) []string {
	list := []string{ALPNTCP}
	for _, principal := range Principals(identity) {
		list = append(list, Hint(principal))
	}
	return list
}

// Access holds the calls that a pod accepts. It is immutable. Nil accepts every identity of the trust domain.
type Access struct {
	Restricted bool    `json:"restricted,omitempty"` // an AccessPolicy selects the pod, so only Grants are allowed
	Grants     []Grant `json:"grants,omitempty"`     // sorted
	// Former holds earlier grants whose calls are all still allowed, oldest first. They admit no new
	// connection. They stay, because removing a grant ends the TCP connections that it admitted.
	Former []Grant `json:"former,omitempty"`
}

// IsRestricted reports whether an AccessPolicy selects the pod.
func (a *Access) IsRestricted() bool { return a != nil && a.Restricted }

// Next returns the access after a change of policies. It returns a itself if nothing changes.
func (a *Access) Next(restricted bool, grants []Grant) *Access {
	var old Access
	if a != nil {
		old = *a
	}
	if old.Restricted == restricted && slices.Equal(old.Grants, grants) {
		return a
	}
	former := slices.DeleteFunc(slices.Concat(old.Former, old.Grants), func(f Grant) bool {
		return slices.Contains(grants, f) || restricted && !slices.ContainsFunc(grants, func(g Grant) bool { return g.Covers(f) })
	})
	return &Access{Restricted: restricted, Grants: grants, Former: former[max(0, len(former)-MaxGrants):]}
}
