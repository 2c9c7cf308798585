package httprule

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/clustername"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/routing/key"
)

// Action holds the settings with which a policy changes what a rule does. The zero value changes nothing.
type Action struct {
	Redirects, Rewrites []route.Capture
	Direct              *route.Direct
	IdleTimeout         time.Duration  // may be wire.Never
	Session             *route.Session // an empty Name or Path selects the rule's default
	GRPCWeb             *route.CORS    // for gRPC routes
	RetryNonIdempotent  bool           // see [route.Retry]
	UnverifiedTLS       bool
}

// Or adds the settings of a policy with lower precedence. Its redirects cannot get ahead of a's direct response.
func (a Action) Or(o Action) Action {
	if a.Direct == nil {
		a.Redirects, a.Direct = slices.Concat(a.Redirects, o.Redirects), o.Direct
	}
	a.Rewrites = slices.Concat(a.Rewrites, o.Rewrites)
	a.RetryNonIdempotent = a.RetryNonIdempotent || o.RetryNonIdempotent
	a.IdleTimeout, a.Session, a.GRPCWeb = cmp.Or(a.IdleTimeout, o.IdleTimeout), cmp.Or(a.Session, o.Session), cmp.Or(a.GRPCWeb, o.GRPCWeb)
	a.UnverifiedTLS = a.UnverifiedTLS || o.UnverifiedTLS
	return a
}

// Apply applies an action, except for its session and TLS. It must follow [Match.Default].
func (m *Match) Apply(a Action) {
	m.Captures, m.IdleTimeout = a.Redirects, cmp.Or(a.IdleTimeout, m.IdleTimeout)
	if a.Direct != nil {
		m.Direct, m.Backends, m.Filters = a.Direct, nil, route.Filters{Response: m.Response, CORS: m.CORS}
	}
	if len(m.Backends) > 0 {
		m.Captures = slices.Concat(a.Redirects, a.Rewrites)
	}
	if m.Retry != nil && a.RetryNonIdempotent {
		m.Retry = new(*m.Retry) // other listeners share the original
		m.Retry.NonIdempotent = true
	}
	if m.GRPC {
		m.CORS = a.GRPCWeb
	}
}

// DefaultSession gives a match of the set a policy's session, unless its rule has one. backend returns the
// Service port of a cluster, and whether it has endpoints.
func (s Set) DefaultSession(m *Match, session *route.Session, backend func(cluster string) (key.Service, bool)) {
	if session == nil || m.Session != nil || len(m.Backends) == 0 {
		return
	}
	path := m.Path.CookiePath()
	for i := range s.Matches {
		if other := &s.Matches[i]; other.Rule == m.Rule {
			path = commonPath(path, other.Path.CookiePath())
		}
	}
	m.Session, m.Backends = new(*session), slices.Clone(m.Backends)
	m.Session.Path = cmp.Or(session.Path, path)
	m.Session.Name = cmp.Or(session.Name, defaultSessionName(m.ParsedName().QualifiedRule()+CookiePathSeparator+m.Session.Path))
	var refs references
	for i := range m.Backends {
		if k, populated := backend(m.Backends[i].Cluster); populated {
			m.Backends[i].Pin = refs.pin(k)
		}
	}
}

// ParsedName returns the parts of the match's Envoy route name. It is zero for a route that belongs to no rule.
func (m *Match) ParsedName() routename.Name {
	name, _ := routename.Parse(m.Name)
	return name
}

// SeparateSessions renames the cookies from policies that rules with different backends would overwrite. applied
// holds the set's matches with their policies. The first rule keeps the name, unless a sessionPersistence uses it.
// The suffix comes from a rule's name, so that sessions survive a new backend.
func (s Set) SeparateSessions(applied []Match) {
	type cookie struct{ name, backends string }
	names, taken := map[cookie]string{}, map[string]bool{}
	for i := range s.Matches {
		if m := &s.Matches[i]; m.Session != nil && !m.Session.Header {
			names[cookie{m.Session.Name, m.backendSet()}], taken[m.Session.Name] = m.Session.Name, true
		}
	}
	for i := range s.Matches {
		m, session := &s.Matches[i], applied[i].Session
		if session == nil || m.Session != nil {
			continue
		}
		k := cookie{session.Name, m.backendSet()}
		if !taken[k.name] {
			names[k], taken[k.name] = k.name, true
		} else if names[k] == "" {
			names[k] = k.name + "-" + digest(m.ParsedName().QualifiedRule())
		}
		session.Name = names[k]
	}
}

// backendSet identifies the match's backends regardless of their order and weights.
func (m *Match) backendSet() string {
	clusters := make([]string, len(m.Backends))
	for i := range m.Backends {
		clusters[i] = clustername.WithoutOptions(m.Backends[i].Cluster)
	}
	slices.Sort(clusters)
	return strings.Join(clusters, " ")
}
