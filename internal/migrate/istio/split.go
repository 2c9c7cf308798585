package istio

import (
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
)

// An AuthPolicy applies to whole rules. A match is therefore split until Istio's policies treat all its requests alike.

// maxSplits limits the work for one match. The remaining conditions count against the client.
const maxSplits = 128

// splitter evaluates the policies of a gateway on one port and host. Their zero values mean that they are unknown.
type splitter struct {
	*converter
	gateway *gateway
	port    int32
	host    string
	opaque  bool // The listener reads no requests.
	splits  int
}

// region holds the requests of a match that satisfy none of the excluded matches.
type region struct {
	httpmatch.Match
	excluded []httpmatch.Match
}

// piece is an entry of a list in which the first match wins.
type piece struct {
	httpmatch.Match
	decision
}

func (s *splitter) split(r region) []piece {
	test, inside, found := s.nextTest(r)
	if !found || s.splits >= maxSplits {
		return []piece{{r.Match, s.decide(r)}}
	}
	s.splits++
	first := s.split(region{inside, r.excluded})
	rest := s.split(region{r.Match, append(slices.Clip(r.excluded), test)})
	if len(first) == 1 && len(rest) == 1 && first[0].equal(rest[0].decision) {
		rest[0].doubts = append(rest[0].doubts, first[0].doubts...)
		return rest
	}
	return append(first, rest...)
}

// nextTest finds a value of an undecided condition that divides a region. It also returns the part that matches.
func (s *splitter) nextTest(r region) (test, inside httpmatch.Match, found bool) {
	for _, p := range s.gateway.policies {
		matches := s.matcherFor(p, r)
		for _, cl := range slice.Where(p.clauses, func(cl clause) bool { return cl.holds(matches) == maybe }) {
			for _, cond := range slice.Where(cl.conditions, func(cond condition) bool { return cond.holds(matches) == maybe }) {
				for _, value := range slice.Where(cond.values, func(value string) bool { return matches(cond, value) == maybe }) {
					test, found = s.testFor(p, cond, value)
					if found {
						inside, found = s.intersect(r.Match, test)
					}
					if found {
						return test, inside, true
					}
				}
			}
		}
	}
	return test, inside, false
}

// matcherFor returns a function that reports whether the requests of a region have a value.
func (s *splitter) matcherFor(p *policy, r region) func(condition, string) truth {
	return func(cond condition, value string) truth {
		test, testable := s.testFor(p, cond, value)
		switch {
		case slices.Contains(callerAttributes, cond.attribute): // Only a client certificate can give an identity.
			return min(maybe, truthOf(s.gateway.verifiesClients()))
		case cond.attribute == portAttribute && s.port != 0:
			return truthOf(parsePort(value) == s.port)
		case cond.attribute == hostAttribute && !testable:
			return matchesHost(value, s.host)
		case !testable:
			return maybe
		case s.matcher.Covers(test, r.Match):
			return yes
		case !s.matcher.Overlap(test, r.Match), slices.ContainsFunc(r.excluded, func(m httpmatch.Match) bool { return s.matcher.Covers(m, test) }):
			return no
		}
		return maybe
	}
}

func (g *gateway) verifiesClients() bool {
	own := g.parameters.Spec.Clients.TLS
	return g.Spec.TLS != nil || own != nil && len(own.ClientCertificates) > 0
}

// policyHosts returns the hosts that need their own routes, because a policy names them.
func (g *gateway) policyHosts() (hosts []string) {
	for _, p := range g.policies {
		for _, cl := range p.clauses {
			for _, cond := range cl.only(hostAttribute).conditions {
				for _, value := range cond.values {
					name, _, _ := strings.Cut(strings.ToLower(value), ":")
					hosts = append(hosts, name)
				}
			}
		}
	}
	return slice.Where(hosts, hostname.Valid)
}

var (
	forwardingHeader = regexp.MustCompile(`^(x-forwarded-.*|forwarded|x-real-ip)$`)
	// oneLineHeader matches the headers that Envoy always joins, and that clients.joinHeaders cannot list.
	oneLineHeader = regexp.MustCompile(`^(host|upgrade|content-length|expect|x-request-id)$`)
	plainHeader   = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,63}$`)
)

func isFromClient(name string) bool {
	return !reservedHeader.MatchString(name) && !forwardingHeader.MatchString(name)
}

func isJoinable(name string) bool {
	return plainHeader.MatchString(name) && isFromClient(name) && !oneLineHeader.MatchString(name) &&
		!slices.Contains([]string{"trailer", "traceparent", "tracestate"}, name)
}

// joinHeaders makes routes see the headers of a policy as Istio does. Otherwise any one line of a header would match.
func (g *gateway) joinHeaders(p *policy) {
	clients := g.parameters.Spec.Clients
	for _, cl := range p.clauses {
		for _, cond := range cl.only(headerAttribute).conditions {
			if p.tokens == nil && isJoinable(cond.name) {
				clients.JoinHeaders = slice.AppendNew(clients.JoinHeaders, configv1.ClientHeaderName(cond.name))
			}
		}
	}
}

// testFor returns the match for a value of a condition, or false if a route cannot see the attribute.
func (s *splitter) testFor(p *policy, cond condition, value string) (httpmatch.Match, bool) {
	m := anyRequest()
	switch cond.attribute {
	case methodAttribute:
		if value != "*" {
			m.Method = value
		}
		return m, value == "*" || slices.Contains(routeMethods, value)
	case pathAttribute:
		m.Path = route.PathMatch{Kind: route.PathRegex, Value: patternExpression(value)}
		if strings.Contains(value, "{*") {
			m.Path.Value = strings.NewReplacer(`\{\*\}`, `[^/]+`, `\{\*\*\}`, `.*`).Replace(regexp.QuoteMeta(value))
		}
		return m, !s.settings.decodesSlashes()
	case hostAttribute:
		port := p.hostPortExpression(cond, value)
		m.Headers = []route.HeaderMatch{{Name: cond.name, Value: port, Regex: true}}
		return m, port != "" && matchesHost(value, s.host) == yes
	case queryAttribute:
		m.Query = []route.HeaderMatch{{Name: cond.name, Value: ".*", Regex: true}}
		return m, p.tokens != nil
	case headerAttribute:
		m.Headers = []route.HeaderMatch{{Name: cond.name, Value: p.headerExpression(cond, value), Regex: true}}
		changed := p.action != custom && p.tokens == nil && slices.Contains(s.gateway.identityHeaders(), cond.name)
		whole := p.tokens != nil || oneLineHeader.MatchString(cond.name) || isJoinable(cond.name)
		return m, !changed && whole && isFromClient(cond.name)
	default:
		return m, false
	}
}

func (p *policy) headerExpression(cond condition, value string) string {
	switch {
	case value == "*": // Istio also matches an empty header.
		return ".*"
	case p.tokens != nil && cond.name == cookieHeader:
		return `(.*;\s*)?` + patternExpression(value)
	}
	return patternExpression(value)
}

func patternExpression(pattern string) string {
	switch {
	case pattern == "*":
		return ".+"
	case strings.HasPrefix(pattern, "*"):
		return ".*" + regexp.QuoteMeta(pattern[1:])
	case strings.HasSuffix(pattern, "*"):
		return regexp.QuoteMeta(pattern[:len(pattern)-1]) + ".*"
	}
	return regexp.QuoteMeta(pattern)
}

// intersect extends [migrate.Matcher.Intersect] to a path with a literal start and a test for a literal end.
func (s *splitter) intersect(m, test httpmatch.Match) (httpmatch.Match, bool) {
	both, found := s.matcher.Intersect(m, test)
	prefix, isPrefix := literal(strings.CutSuffix(m.Path.Value, ".*"))
	suffix, isSuffix := literal(strings.CutPrefix(test.Path.Value, ".*"))
	if found || m.Path.Kind != route.PathRegex || !isPrefix || !isSuffix {
		return both, found
	}
	m.Path.Value += regexp.QuoteMeta(suffix)
	for i := range prefix {
		if strings.HasPrefix(suffix, prefix[i:]) { // The start and the end can share characters.
			m.Path.Value += "|" + regexp.QuoteMeta(prefix[:i]+suffix)
		}
	}
	return m, true
}

// literal returns the only text that the result of a successful cut matches.
func literal(expression string, cut bool) (string, bool) {
	text := strings.ReplaceAll(expression, `\`, "")
	return text, cut && regexp.QuoteMeta(text) == expression
}
