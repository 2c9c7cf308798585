package identity

import (
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"

	"aether.io/aether/internal/identity/svid"
)

// SVID is an immutable X.509 SVID with its private key. Printing, logging or encoding it reveals only
// the SPIFFE ID and the serial number.
type SVID struct {
	svid     *x509svid.SVID
	wire     uint32
	sequence uint64
}

// ID returns the SPIFFE ID.
func (s *SVID) ID() spiffeid.ID { return s.svid.ID }

// NotBefore returns the start of the validity period.
func (s *SVID) NotBefore() time.Time { return s.svid.Certificates[0].NotBefore }

// NotAfter returns the expiry time.
func (s *SVID) NotAfter() time.Time { return s.svid.Certificates[0].NotAfter }

// Serial returns the leaf certificate's serial number, formatted by svid.Serial.
func (s *SVID) Serial() string { return svid.Serial(s.svid.Certificates[0]) }

// IssuerKeyID returns the authority key identifier in lowercase hex.
func (s *SVID) IssuerKeyID() string { return hex.EncodeToString(s.svid.Certificates[0].AuthorityKeyId) }

// ServerWireVersion returns the wire version of the controller that issued the SVID.
func (s *SVID) ServerWireVersion() uint32 { return s.wire }

// Sequence returns the SVID's ordinal number within its Source, starting at 1.
func (s *SVID) Sequence() uint64 { return s.sequence }

// ExpiredAt reports whether the SVID has expired at the given time.
func (s *SVID) ExpiredAt(now time.Time) bool { return now.After(s.NotAfter()) }

// String returns the SPIFFE ID and the serial number.
func (s *SVID) String() string { return s.ID().String() + " serial " + s.Serial() }

// GoString returns the same text as String.
func (s *SVID) GoString() string { return s.String() }

// Format writes the result of String for every verb, so that fmt never prints the private key.
func (s *SVID) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(s.String())) }

// MarshalText returns the same text as String.
func (s *SVID) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// LogValue returns the same text as String.
func (s *SVID) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Errors for an invalid SVID received from the controller.
var (
	ErrMalformed   = errors.New("malformed SVID")
	ErrWrongDomain = errors.New("SVID belongs to a different trust domain")
	ErrNotValidNow = errors.New("SVID is expired or not yet valid")
)

// verify checks the SVID's trust domain, validity period and chain signatures. go-spiffe has already
// checked that the leaf matches the private key.
func verify(got *x509svid.SVID, td spiffeid.TrustDomain, now time.Time) error {
	leaf := got.Certificates[0]
	switch {
	case !got.ID.MemberOf(td):
		return fmt.Errorf("%w: %s", ErrWrongDomain, got.ID)
	case now.Before(leaf.NotBefore) || now.After(leaf.NotAfter):
		return fmt.Errorf("%w: valid from %s to %s; check the clocks of this node and the controller", ErrNotValidNow, leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	for i, cert := range got.Certificates[:len(got.Certificates)-1] {
		if err := cert.CheckSignatureFrom(got.Certificates[i+1]); err != nil {
			return fmt.Errorf("%w: certificate %d of the chain: %w", ErrMalformed, i, err)
		}
	}
	return nil
}
