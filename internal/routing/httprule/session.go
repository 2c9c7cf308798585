package httprule

import (
	"cmp"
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

// CookiePathSeparator separates the name of a cookie from its path in SessionPersistence.SessionName. The Go
// type has no field for the cookie.path of Gateway API v1.7. The name may be empty.
const CookiePathSeparator = "; Path="

// compileSession compiles the session persistence of the named rule, or returns nil if it has none.
func compileSession(r *Rule, rule string, refs *references) (*route.Session, condition.Problem) {
	in := r.Session
	if in == nil {
		return nil, condition.Problem{}
	}
	const timeoutField = "sessionPersistence.absoluteTimeout"
	lifetime, invalid := parseDuration(in.AbsoluteTimeout, "absoluteTimeout")
	if !invalid.IsZero() {
		return nil, invalid.At(timeoutField)
	}
	switch kind := ptr.Deref(in.Type, gatewayv1.CookieBasedSessionPersistence); kind {
	case gatewayv1.CookieBasedSessionPersistence:
		name, path := sessionCookie(r, rule)
		return &route.Session{Name: name, Path: path, MaxAge: lifetime}, condition.Problem{}
	case gatewayv1.HeaderBasedSessionPersistence:
		name := strings.ToLower(ptr.Deref(in.SessionName, defaultSessionName(rule)))
		if hcm.ControlsRequest(name) || hcm.ControlsResponse(name) {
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

func defaultSessionName(owner string) string { return "aether-session-" + digest(owner) }

// sessionCookie returns the name and path of a rule's cookie. The default path is the longest that covers all
// matches, so that they share the session and other rules do not (GEP-1619).
func sessionCookie(r *Rule, rule string) (name, path string) {
	name, path, _ = strings.Cut(ptr.Deref(r.Session.SessionName, ""), CookiePathSeparator)
	if path == "" {
		for _, m := range r.Matchers {
			own := m.Path.CookiePath()
			path = commonPath(cmp.Or(path, own), own)
		}
	}
	// A browser may still have a cookie for the path of one match. Under the same name, it would hide the new one.
	if slices.ContainsFunc(r.Matchers, func(m Matcher) bool { return m.Path.CookiePath() != path }) {
		rule += CookiePathSeparator + path
	}
	return cmp.Or(name, defaultSessionName(rule)), path
}

// commonPath returns the leading segments that two absolute paths share.
func commonPath(a, b string) string {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	n := 0
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return cmp.Or(strings.Join(x[:n], "/"), "/")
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
