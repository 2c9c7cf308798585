package mesh

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
)

// MaxGrants limits the grants of one pod, because each is a filter chain in the node's Envoy.
const MaxGrants = 256

// Grant allows callers to reach a port of a pod.
type Grant struct {
	// Principal is a SPIFFE ID, or one of the prefixes that [Principals] returns. A prefix ends with "/". The
	// empty prefix stands for a pod without restrictions.
	Principal string `json:"principal"`
	Port      uint32 `json:"port,omitempty"` // 0 means all ports
}

// Compare orders grants by principal, then port.
func (g Grant) Compare(o Grant) int {
	return cmp.Or(cmp.Compare(g.Principal, o.Principal), cmp.Compare(g.Port, o.Port))
}

// IsPrefix reports whether the principal stands for all identities that start with it.
func (g Grant) IsPrefix() bool { return g.Principal == "" || strings.HasSuffix(g.Principal, "/") }

// Covers reports whether g allows every call that o allows.
func (g Grant) Covers(o Grant) bool {
	return (g.Port == 0 || g.Port == o.Port) && (g.Principal == o.Principal || g.IsPrefix() && strings.HasPrefix(o.Principal, g.Principal))
}

// intersect returns the grant for the calls that both g and o allow, or false if there are none.
func (g Grant) intersect(o Grant) (Grant, bool) {
	both := Grant{Principal: max(g.Principal, o.Principal), Port: max(g.Port, o.Port)}
	return both, g.Covers(both) && o.Covers(both)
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
