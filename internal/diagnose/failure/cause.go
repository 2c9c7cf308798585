// Package failure explains why a call failed, or why a Service port has no usable endpoint. It joins Envoy's evidence
// from both ends of a hop with the Service, its EndpointSlices and its pods. It reads nothing itself (ADR 0094).
package failure

import (
	"fmt"
	"slices"
)

// Cause is the machine-readable kind of a failure. Its values are a stable interface.
type Cause string

// These causes lie in a route or a policy.
const (
	NoRoute          Cause = "NoRoute"
	InvalidRoute     Cause = "InvalidRoute"
	ProxyResponse    Cause = "ProxyResponse"
	AccessDenied     Cause = "AccessDenied"
	EgressDenied     Cause = "EgressDenied"
	PlaintextRefused Cause = "PlaintextRefused"
	AuthDenied       Cause = "AuthDenied"
	AuthUnavailable  Cause = "AuthUnavailable"
	ProcessorFailed  Cause = "ProcessorFailed"
	RateLimited      Cause = "RateLimited"
	LimitReached     Cause = "LimitReached"

	FirewallDenied     Cause = "FirewallDenied"
	FirewallOverloaded Cause = "FirewallOverloaded"
)

// These causes leave a Service port without a usable endpoint.
const (
	NoService         Cause = "NoService"
	NoServicePort     Cause = "NoServicePort"
	NoEndpoints       Cause = "NoEndpoints"
	NoPods            Cause = "NoPods"
	ScaledToZero      Cause = "ScaledToZero"
	SelectorMismatch  Cause = "SelectorMismatch"
	UnknownTargetPort Cause = "UnknownTargetPort"
	PodPending        Cause = "PodPending"
	ImagePullFailed   Cause = "ImagePullFailed"
	PodCrashing       Cause = "PodCrashing"
	PodNotReady       Cause = "PodNotReady"
	PodTerminating    Cause = "PodTerminating"
	NameNotResolved   Cause = "NameNotResolved"
)

// These causes lie in the connection to an endpoint.
const (
	WrongTargetPort         Cause = "WrongTargetPort"
	SelectorTooWide         Cause = "SelectorTooWide"
	ConnectionRefused       Cause = "ConnectionRefused"
	Unreachable             Cause = "Unreachable"
	BlockedByNetworkPolicy  Cause = "BlockedByNetworkPolicy"
	MeshUnavailable         Cause = "MeshUnavailable"
	BackendExpectsTLS       Cause = "BackendExpectsTLS"
	BackendExpectsPlaintext Cause = "BackendExpectsPlaintext"
	BackendCertificate      Cause = "BackendCertificate"
	HandshakeFailed         Cause = "HandshakeFailed"
	BackendExpectsHTTP2     Cause = "BackendExpectsHTTP2"
	BackendExpectsHTTP1     Cause = "BackendExpectsHTTP1"
	InvalidResponse         Cause = "InvalidResponse"
	ConnectionClosed        Cause = "ConnectionClosed"
	Timeout                 Cause = "Timeout"
)

// These causes lie in the application, the client or the proxy.
const (
	ApplicationError    Cause = "ApplicationError"
	ApplicationNotFound Cause = "ApplicationNotFound"
	ApplicationRejected Cause = "ApplicationRejected"
	ClientClosed        Cause = "ClientClosed"
	NoResponse          Cause = "NoResponse"
	InvalidRequest      Cause = "InvalidRequest"
	ProxyOverloaded     Cause = "ProxyOverloaded"
	Unknown             Cause = "Unknown"
)

// ByClient reports whether a client can provoke the cause although the route and its backends work as configured.
func (c Cause) ByClient() bool {
	return slices.Contains([]Cause{NoRoute, AuthDenied, RateLimited, FirewallDenied, ApplicationNotFound, ApplicationRejected, ClientClosed, NoResponse, InvalidRequest}, c)
}

// Only a trace finds these causes.
const (
	DuplicateRoute      Cause = "DuplicateRoute"
	ListenerCertificate Cause = "ListenerCertificate"
)

// maxListed limits the names in one message.
const maxListed = 3

// Explanation names the cause of a failure. Its texts quote objects, so they must be escaped for output.
type Explanation struct {
	Cause   Cause  `json:"cause"`
	Message string `json:"message"`
	Fix     string `json:"fix,omitempty"`
	// Guess means that the evidence also fits other causes.
	Guess bool `json:"guess,omitempty"`
	// Unread describes the objects that could not be read, and that might have given a more exact cause.
	Unread []string `json:"unread,omitempty"`
}

// String returns the message, and marks a guess.
func (e Explanation) String() string {
	if e.Guess {
		return e.Message + " (a guess)"
	}
	return e.Message
}

// Advice returns the lines that follow the message: the fix, and a note for each entry of Unread.
func (e Explanation) Advice() (lines []string) {
	if e.Fix != "" {
		lines = append(lines, "fix: "+e.Fix)
	}
	for _, text := range e.Unread {
		lines = append(lines, "note: "+text)
	}
	return lines
}

func certain(cause Cause, format string, args ...any) Explanation {
	return Explanation{Cause: cause, Message: fmt.Sprintf(format, args...)}
}

func guess(cause Cause, format string, args ...any) Explanation {
	return Explanation{Cause: cause, Message: fmt.Sprintf(format, args...), Guess: true}
}

func (e Explanation) withFix(format string, args ...any) Explanation {
	e.Fix = fmt.Sprintf(format, args...)
	return e
}
