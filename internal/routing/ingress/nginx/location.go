package nginx

import (
	"cmp"
	"iter"
	"regexp"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// path is an entry of spec.rules[].http.paths.
type path struct {
	claim
	name      string
	backend   expansion.Backend
	isService bool
}

// paths yields the paths of a host. ImplementationSpecific counts as Prefix.
func (in *Ingress) paths(host string) iter.Seq[path] {
	return func(yield func(path) bool) {
		for i, r := range in.object.Spec.Rules {
			if r.HTTP == nil || expansion.HostName(r.Host) != host {
				continue
			}
			for j := range r.HTTP.Paths {
				own := &r.HTTP.Paths[j]
				p := path{claim: claim{cmp.Or(own.Path, "/"), ptr.Deref(own.PathType, "") == networkingv1.PathTypeExact}, name: expansion.PathName(i, j)}
				if p.backend, p.isService = in.backend(&own.Backend, expansion.FieldOf(p.name)+".backend"); !yield(p) {
					return
				}
			}
		}
	}
}

// canaryPaths yields the paths of a host, and the default backend.
func (in *Ingress) canaryPaths(host string) iter.Seq[path] {
	list := slices.Collect(in.paths(host))
	if b, exists := in.defaultBackend(); exists && len(list) == 0 {
		list = append(list, path{name: expansion.DefaultRule, backend: b, isService: true})
	}
	return slices.Values(list)
}

func (in *Ingress) defaultBackend() (expansion.Backend, bool) {
	return in.backend(in.object.Spec.DefaultBackend, "spec.defaultBackend")
}

// backend returns the Service of a backend field. ingress-nginx also accepts a targetPort in place of the port.
func (in *Ingress) backend(from *networkingv1.IngressBackend, field string) (expansion.Backend, bool) {
	b, isService := expansion.BackendOf(in.object.Namespace, from, field)
	b.OrTarget = isService
	b.ClusterIP = isService && in.clusterIP
	return b, isService
}

type locationKind uint8

const (
	forwards    locationKind = iota // a path of an Ingress
	addsSlash                       // redirects /a to the path /a/
	fallsBack                       // takes the unmatched paths of a host
	fromSnippet                     // has no backend
)

// location is a location of an nginx server.
type location struct {
	claim
	ingress *Ingress
	kind    locationKind
	name    string
	match   route.PathMatch
	except  string // see [pattern]
	rank    httprule.Rank
	backend expansion.Backend // zero if there is none
	block   *block            // only for fromSnippet
	broken  bool              // match is a superset, because the path is no usable expression
	problem error             // why it is broken, unless its Ingress is blocked
}

// Locations holds the locations of a server, in the order in which they are tried.
type Locations []*location

// AllLocations returns the locations of all Ingresses of a host.
func AllLocations(host string, s *Server, members []*Ingress) (list Locations) {
	for _, in := range slices.SortedFunc(slices.Values(members), older) {
		if in.canary == nil {
			list = append(list, in.locations(host, s)...)
		}
	}
	slices.SortStableFunc(list, func(a, b *location) int { return slices.Compare(b.rank[:], a.rank[:]) })
	return list
}

// pattern returns the location's match as a regular expression.
func (l *location) pattern() pattern {
	switch m := l.match; m.Kind {
	case route.PathExact:
		return pattern{regex: regexp.QuoteMeta(m.Value)}
	case route.PathRegex:
		return pattern{m.Value, l.except}
	default:
		return pattern{regex: regexp.QuoteMeta(strings.TrimRight(m.Value, "/")) + "(?:/.*)?"}
	}
}

// directives returns the snippet of the location, or nil.
func (l *location) directives() *block {
	if l.kind == fromSnippet {
		return l.block
	}
	return l.ingress.snippet
}

// isChallenge reports whether the location serves ACME challenges.
func (l *location) isChallenge() bool {
	return l.kind == forwards && strings.HasPrefix(l.text, strings.TrimSuffix(hcm.ChallengePath, "/"))
}

// authenticates reports whether the authentication annotations of the Ingress apply to the location.
func (l *location) authenticates() bool {
	return l.ingress.auth != nil && !l.skipsAuthentication() && l.kind != fromSnippet
}

// The last element of a rank orders the locations that an HTTPRoute would consider equal.
const (
	tieBreak     = len(httprule.Rank{}) - 1
	afterEqual   = -1 // a path with a trailing slash follows the same path without one
	afterSegment = -2 // a plain prefix follows a prefix of whole segments
	// snippetRegexes exceeds the length of any path, because a snippet precedes the paths in its server.
	snippetRegexes = 1 << 24
)

// locations returns the locations that an Ingress adds to a server.
func (in *Ingress) locations(host string, s *Server) (list Locations) {
	seen := map[claim]bool{}
	for p := range in.paths(host) {
		if owner, contested := s.contested[p.claim]; !p.isService || seen[p.claim] || contested && owner != in.name() {
			continue
		}
		seen[p.claim] = true
		l := location{claim: p.claim, ingress: in, name: p.name, backend: p.backend}
		if s.regex {
			list = append(list, l.asRegexes(s)...)
		} else {
			list = append(list, l.asLiteral(s)...)
		}
	}
	if s.snippetOwner == in.name() {
		list = append(list, in.snippetLocations(s)...)
	}
	if s.fallback == in.name() {
		list = append(list, in.fallback(host, s)...)
	}
	return list
}

func literal(kind route.PathKind, text string) route.PathMatch {
	if kind == route.PathPrefix && strings.Trim(text, "/") == "" {
		return route.PathMatch{Value: "/"}
	}
	return route.PathMatch{Kind: kind, Value: text, Decoded: true}
}

func (l location) asLiteral(s *Server) (list Locations) {
	if l.match = literal(route.PathPrefix, l.text); l.exact {
		l.match = literal(route.PathExact, l.text)
	}
	l.rank = expansion.RankOf(l.match)
	short, hasSlash := strings.CutSuffix(l.text, "/")
	if hasSlash && short != "" {
		redirect := l
		redirect.kind, redirect.match = addsSlash, literal(route.PathExact, short)
		redirect.rank = httprule.Rank{expansion.PrefixClass, len(short), tieBreak: afterEqual}
		if list = append(list, &redirect); !l.exact {
			l.rank = redirect.rank
		}
	}
	// ingress-nginx adds an exact location for each prefix. That matters only if a snippet has locations too.
	if s.snippet != nil && len(s.snippet.locations) > 0 && !l.exact && l.text != "/" && !s.doubled[l.text] {
		exact := l
		exact.match, exact.rank = literal(route.PathExact, l.text), httprule.Rank{expansion.ExactClass, tieBreak: afterEqual}
		list = append(list, &exact)
	}
	return append(list, &l)
}

// asRegexes returns the locations of a path on a host with regular expressions. ingress-nginx gives a plain prefix
// one with a trailing slash and one without. The first is needed only if another location can come between them.
func (l location) asRegexes(s *Server) Locations {
	switch text := l.text; {
	case text == "/" && !s.doubled[text]:
		l.match = literal(route.PathPrefix, text)
		return Locations{&l}
	case l.exact || l.ingress.needsRegex(text) || strings.HasSuffix(text, "/"):
	case s.doubled[text]:
		return Locations{l.asRegex(s, text+"/")}
	case s.crowded[len(text)]:
		return Locations{l.asRegex(s, text+"/"), l.asRegex(s, text)}
	}
	return Locations{l.asRegex(s, l.text)}
}

func (l location) asRegex(s *Server, text string) *location {
	p, err := convert("^"+text, true)
	if l.broken, l.problem = err != nil || l.ingress.blocked, err; l.broken {
		p = superset("^" + text)
	}
	l.match, l.except = route.PathMatch{Kind: route.PathRegex, Value: p.regex, Decoded: true}, p.except
	l.rank = httprule.Rank{expansion.RegexClass, len(foldCase + text + ".*"), tieBreak: -s.order[text]}
	return &l
}

// fallback returns the location for unmatched paths. Unknown hosts need none unless it has an effect.
func (in *Ingress) fallback(host string, s *Server) Locations {
	l := &location{ingress: in, kind: fallsBack, name: expansion.DefaultRule, match: literal(route.PathPrefix, "/"), rank: httprule.Rank{expansion.DefaultClass}}
	var exists bool
	if l.backend, exists = in.defaultBackend(); !exists || host == hostname.Any && len(in.object.Spec.Rules) > 0 {
		l.backend, exists = in.class.DefaultBackend()
	}
	if !exists && host == hostname.Any && s.snippet == nil && s.appRoot == nil {
		return nil
	}
	return Locations{l}
}

func (in *Ingress) snippetLocations(s *Server) (list Locations) {
	for i, own := range s.snippet.locations {
		l := &location{claim: claim{text: own.text}, ingress: in, kind: fromSnippet, name: expansion.ServerRule, block: own.block}
		l.match, l.except = own.match()
		switch own.modifier {
		case "=":
			l.rank = httprule.Rank{expansion.ExactClass}
		case "^~": // a longer prefix would precede it, but that cannot be one of the regular expressions
			l.rank = httprule.Rank{expansion.RegexClass, 2*snippetRegexes + len(own.text)}
			if !s.regex && !slices.ContainsFunc(s.snippet.locations, func(o snippetLocation) bool { return o.pattern.regex != "" }) {
				l.rank = prefixRank(own.text)
			}
		case "": // it also precedes the path / of a host with regular expressions, which in nginx would hide it
			l.rank = prefixRank(own.text)
		default:
			l.rank = httprule.Rank{expansion.RegexClass, snippetRegexes - i}
		}
		list = append(list, l)
	}
	return list
}

func prefixRank(text string) httprule.Rank {
	short, hasSlash := strings.CutSuffix(text, "/")
	rank := httprule.Rank{expansion.PrefixClass, len(short), tieBreak: afterSegment}
	if hasSlash {
		rank[tieBreak] = afterEqual
	}
	return rank
}

// match returns the paths of a location block.
func (l snippetLocation) match() (m route.PathMatch, except string) {
	switch {
	case l.modifier == "=":
		return literal(route.PathExact, l.text), ""
	case l.pattern.regex == "":
		l.pattern.regex = regexp.QuoteMeta(l.text) + ".*"
	}
	return route.PathMatch{Kind: route.PathRegex, Value: l.pattern.regex, Decoded: true}, l.pattern.except
}
