package deny

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/svid"
)

// Kind is the property of a client that a Target selects.
type Kind string

// Kinds of targets.
const (
	SPIFFEID Kind = "spiffe-id" // every pod that uses a ServiceAccount
	PodUID   Kind = "pod-uid"   // one pod, including its future SVIDs
	Serial   Kind = "serial"    // one SVID
)

// Target selects the clients to deny. Its Value is in canonical form.
type Target struct {
	Kind  Kind   `json:"kind"`
	Value string `json:"value"`
}

var (
	uidPattern = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	// Tools omit the leading zeros of a serial number. RFC 5280 section 4.1.2.2 allows 20 bytes.
	serialPattern = regexp.MustCompile(`^[0-9a-f]{24,40}$`)
)

// ErrTarget is returned for text that has the form of no Kind.
var ErrTarget = errors.New("not a SPIFFE ID (spiffe://DOMAIN/ns/NAMESPACE/sa/NAME), a pod UID or an SVID serial number (32 hexadecimal digits)")

// ParseTarget parses a ServiceAccount's SPIFFE ID, a pod UID or a serial number. A serial number may
// have upper-case digits and colons, as OpenSSL prints it.
func ParseTarget(text string) (Target, error) {
	lower := strings.ToLower(text)
	digits := strings.ReplaceAll(lower, ":", "")
	switch {
	case strings.HasPrefix(lower, "spiffe:"):
		id, err := spiffeid.FromString(text)
		if err != nil {
			return Target{}, fmt.Errorf("%.100q is not a valid SPIFFE ID: %w", text, err)
		}
		if _, _, err := svid.ParseServiceAccount(id); err != nil {
			return Target{}, fmt.Errorf("%.100q does not have the form spiffe://DOMAIN/ns/NAMESPACE/sa/NAME", text)
		}
		return Target{SPIFFEID, id.String()}, nil
	case uidPattern.MatchString(lower):
		return Target{PodUID, lower}, nil
	case serialPattern.MatchString(digits):
		digits = strings.TrimLeft(digits, "0")
		return Target{Serial, strings.Repeat("0", max(0, 32-len(digits))) + digits}, nil // as svid.Serial
	}
	return Target{}, fmt.Errorf("%.100q is %w", text, ErrTarget)
}

// String returns the kind and the value, for messages.
func (t Target) String() string { return string(t.Kind) + " " + t.Value }

// Account returns the parts of a SPIFFE ID, or empty strings for the other kinds.
func (t Target) Account() (domain, namespace, account string) {
	id, err := spiffeid.FromString(t.Value)
	if err != nil {
		return "", "", ""
	}
	namespace, account, _ = svid.ParseServiceAccount(id) // checked by ParseTarget
	return id.TrustDomain().Name(), namespace, account
}

// Client holds the properties by which a caller or a workload can be denied. Unknown ones are empty.
type Client struct {
	Identity string // SPIFFE ID
	PodUID   string
	Serial   string // as formatted by svid.Serial
}

// targets returns the targets that select c, broadest first.
func (c Client) targets() [3]Target {
	return [3]Target{{SPIFFEID, c.Identity}, {PodUID, c.PodUID}, {Serial, c.Serial}}
}
