// Package svidstore obtains and renews the SVIDs of the node's pods: [Store] from the built-in CA, and
// [SPIRE] from the node's SPIRE agent. Both persist them, so that a restarted agent needs no issuer. The
// directory must be in memory, because it holds private keys.
package svidstore

import "aether.io/aether/internal/identity/svid"

// Source supplies the certificates of the mesh. Its methods do not wait for the issuer.
type Source interface {
	// Want sets the pods that need an SVID. The keys that none of them uses are deleted.
	Want(pods []Pod)
	// Get returns a pod's newest SVID, which may be nil or expired, and the last error in obtaining it.
	Get(pod Pod) (*SVID, error)
	// Roots returns the CA certificates that verify peers, given those of the built-in CA. The error says
	// why there are none.
	Roots(builtIn svid.Bundle) (svid.Bundle, error)
}

// Pod is a pod that needs an SVID.
type Pod struct {
	UID, Namespace, Name string
	Identity             string // the SPIFFE ID that peers expect
	// Member is false for a pod that is deleted or leaving the mesh. It keeps its SVID without renewal.
	Member bool
}

// Failure is an error of Get that belongs in the pod's Meshed condition.
type Failure struct {
	Reason, Message string
	// Rejected means that the issuer has answered, and has no SVID for the pod.
	Rejected bool
}

// Error returns the message.
func (f *Failure) Error() string { return f.Message }
