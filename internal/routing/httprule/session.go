package httprule

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// compileSession compiles the session persistence of the named rule, or returns nil if it has none.
func compileSession(in *gatewayv1.SessionPersistence, rule string, refs *references) (*route.Session, condition.Problem) {
	if in == nil {
		return nil, condition.Problem{}
	}
	const timeoutField = "sessionPersistence.absoluteTimeout"
	lifetime, invalid := parseDuration(in.AbsoluteTimeout, "absoluteTimeout")
	if !invalid.IsZero() {
		return nil, invalid.At(timeoutField)
	}
	name := ptr.Deref(in.SessionName, "aether-session-"+digest(rule))
	switch kind := ptr.Deref(in.Type, gatewayv1.CookieBasedSessionPersistence); kind {
	case gatewayv1.CookieBasedSessionPersistence:
		return &route.Session{Name: name, MaxAge: lifetime}, condition.Problem{}
	case gatewayv1.HeaderBasedSessionPersistence:
		if name = strings.ToLower(name); hcm.ControlsRequest(name) || hcm.ControlsResponse(name) {
			refs.warn("sessionPersistence.sessionName", condition.Problemf(ReasonFieldIgnored,
				"the rule has no sessions, because the proxy manages the header %q; choose another name", name))
			return nil, condition.Problem{}
		}
		if lifetime > 0 {
			refs.warn(timeoutField, condition.Problemf(ReasonFieldIgnored, "sessions of type Header do not expire; remove the field, or use type Cookie"))
		}
		return &route.Session{Name: name, Header: true}, condition.Problem{}
	default:
		return nil, condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "session type %s is unknown", kind).At("sessionPersistence.type")
	}
}

// digest returns a short token for a name. Clients store it, so the function must never change.
func digest(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:6])
}

// pin returns the token that identifies the rule's next backend in sessions. It survives changes to the order
// and weights of the backends, and to the way in which the proxy connects to them.
func (r *references) pin(k key.Service) string {
	earlier := 0 // a rule may list a Service port again with other filters
	for _, other := range r.pinned {
		if other == k {
			earlier++
		}
	}
	r.pinned = append(r.pinned, k)
	return digest(fmt.Sprintf("%s/%d/%d", k.Service, k.Port, earlier))
}

// unpin releases the sessions of the named clusters, so that they move to another backend.
func (m *Match) unpin(clusters []string) {
	if m.Session == nil || len(clusters) == 0 {
		return
	}
	m.Backends = slices.Clone(m.Backends) // the matches of a rule share the original
	for i := range m.Backends {
		if b := &m.Backends[i]; slices.Contains(clusters, b.Cluster) {
			b.Pin = ""
		}
	}
}
