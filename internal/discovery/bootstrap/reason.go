package bootstrap

import (
	"errors"

	"aether.io/aether/internal/identity/svid"
)

// Reason explains why no SVID was issued.
type Reason string

// Reasons for a rejected or failed request.
const (
	ReasonRateLimited     Reason = "RateLimited"
	ReasonTooLarge        Reason = "TooLarge"
	ReasonMalformed       Reason = "Malformed"
	ReasonMalformedToken  Reason = "MalformedToken"
	ReasonWrongAudience   Reason = "WrongAudience"
	ReasonTokenExpired    Reason = "TokenExpired"
	ReasonUnboundToken    Reason = "UnboundToken"
	ReasonPodGone         Reason = "PodGone"
	ReasonUnauthenticated Reason = "Unauthenticated" // any other rejection of the token
	ReasonDenied          Reason = "Denied"
	ReasonNotAllowed      Reason = "NotAllowed"
	ReasonMalformedCSR    Reason = "MalformedCSR"
	ReasonWeakKey         Reason = "WeakKey"
	ReasonNoAttestation   Reason = "AttestationUnavailable"
	ReasonNoDecision      Reason = "DecisionUnavailable"
	ReasonCAUnusable      Reason = "CAUnusable"
	ReasonInternal        Reason = "Internal"
)

// tokenReasons maps the causes of a token's rejection to their reasons.
var tokenReasons = map[Reason]error{
	ReasonMalformedToken: svid.ErrMalformedToken,
	ReasonWrongAudience:  svid.ErrWrongAudience,
	ReasonTokenExpired:   svid.ErrTokenExpired,
	ReasonUnboundToken:   svid.ErrUnboundToken,
	ReasonPodGone:        svid.ErrPodGone,
}

// tokenReason returns the reason for an error that wraps svid.ErrUnauthenticated.
func tokenReason(err error) Reason {
	for reason, cause := range tokenReasons {
		if errors.Is(err, cause) {
			return reason
		}
	}
	return ReasonUnauthenticated
}

// label returns the metric label value. All rejected tokens count as Unauthenticated, because alerts
// select that value.
func (r Reason) label() string {
	if _, ofToken := tokenReasons[r]; ofToken {
		return string(ReasonUnauthenticated)
	}
	return string(r)
}

// floodable reports whether an unauthenticated caller can trigger the reason at an unlimited rate. The
// metric counts every such rejection, but logs and audit entries are aggregated.
func (r Reason) floodable() bool {
	return r == ReasonRateLimited || r == ReasonTooLarge || r == ReasonMalformed
}

const (
	fixClient = "check that the caller is an Aether proxy, agent or registrar, and that it runs the controller's version"
	fixToken  = "mount a projected serviceAccountToken volume with audience " + svid.Audience + " at the path in --discovery-sa-token-path"
)

var fixes = map[Reason]string{ //nolint:gosec // advice about tokens, not credentials
	ReasonRateLimited:     "the client retries by itself; if this continues, look for a restarting pod at that address",
	ReasonTooLarge:        fixClient,
	ReasonMalformed:       fixClient,
	ReasonMalformedCSR:    fixClient,
	ReasonWeakKey:         "use a P-256, P-384 or Ed25519 key, or an RSA key of 2048 to 8192 bits",
	ReasonMalformedToken:  fixToken,
	ReasonUnboundToken:    fixToken,
	ReasonWrongAudience:   "set the audience of the pod's projected serviceAccountToken volume to " + svid.Audience,
	ReasonTokenExpired:    "check the kubelet and the clock of the pod's node, and mount the token without subPath so that it is refreshed",
	ReasonPodGone:         "no action is needed if the pod just stopped; otherwise find the caller that still uses its token by the address in the controller's log",
	ReasonUnauthenticated: "check that this installation's cluster issued the token, and restart the pod to get a new one",
	ReasonDenied:          `see "aetherctl identity list", and undo the denial with "aetherctl identity allow"`,
	ReasonNotAllowed:      "run the pod from Aether's chart or from a dedicated Gateway, and do not change its ServiceAccount",
}

// Fix returns the operator's remedy for a rejection, or "" if the reason is a server error.
func (r Reason) Fix() string { return fixes[r] }
