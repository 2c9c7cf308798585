// Package svid defines the types and errors shared by attesters, the bootstrap server, the CA and the
// proxies: tokens, workloads, certificate requests and trust bundles. It also defines how a
// ServiceAccount maps to a SPIFFE ID and how a certificate identifies its pod.
//
// The package is stateless. It does not sign certificates, verify chains or read the clock.
package svid

import (
	"crypto"
	"errors"
	"time"
)

// Errors that explain why an SVID was not issued.
var (
	// ErrUnauthenticated means that a token is unknown, expired or issued for another audience.
	ErrUnauthenticated = errors.New("token not accepted")
	// ErrNotAllowed means that an authenticated identity is not authorized to receive an SVID.
	ErrNotAllowed = errors.New("identity may not have an SVID")
	// ErrUnusable means that the CA is currently unable to sign.
	ErrUnusable = errors.New("CA unusable")
)

// Workload is the identity that a token authenticates.
type Workload struct {
	Namespace      string
	ServiceAccount string
	Pod            Pod
}

// ID returns the workload's SPIFFE ID in td.
func (w Workload) ID(td TrustDomain) (ID, error) {
	return ForServiceAccount(td, w.Namespace, w.ServiceAccount)
}

// Request holds the inputs for signing an SVID.
type Request struct {
	ID        ID
	Pod       Pod              // optional
	PublicKey crypto.PublicKey // must pass CheckKey
}

// Issued is a newly signed SVID.
type Issued struct {
	Chain    [][]byte // DER, leaf first, then the intermediates; without the root
	NotAfter time.Time
	Serial   string // lower-case hexadecimal
	KeyID    string // the issuer's key identifier in lowercase hex
}
