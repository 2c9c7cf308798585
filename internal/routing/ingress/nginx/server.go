package nginx

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// Server holds what the Ingresses of one host decide together. It omits the paths that concern only one Ingress, so
// that a new path does not change it. It is immutable, and can be compared with reflect.DeepEqual.
type Server struct {
	regex, tls  bool
	passthrough bool
	// fallback is the Ingress whose default backend and settings apply to unmatched paths. It is zero if a path
	// matches everything.
	fallback key.Name

	snippet      *block
	snippetOwner key.Name
	appRoot      []statement
	clients      *clients
	verifyOff    *verifyOff // applies only without clients
	aliases      *aliases

	contested map[claim]key.Name // the owners of the paths that several Ingresses have
	doubled   map[string]bool    // the texts that are both an Exact and a Prefix path
	order     map[string]int     // the position of a regex among those of its length, unless it is the first
	crowded   map[int]bool       // the lengths that several regexes have, or exceed by one
	canaries  map[claim]canaryBackend
}

// claim identifies a path within a host. The zero claim stands for the default backend.
type claim struct {
	text  string
	exact bool
}

type canaryBackend struct {
	*canary
	owner   key.Name
	backend expansion.Backend
}

// older orders Ingresses by precedence. Among those of equal age, the greater name comes first.
func older(a, b *Ingress) int {
	return cmp.Or(a.object.CreationTimestamp.Compare(b.object.CreationTimestamp.Time), strings.Compare(b.name().String(), a.name().String()))
}

// Merge combines the Ingresses of a host. It returns nil if all of them are canaries.
func Merge(host string, members []*Ingress) *Server {
	members = slices.SortedFunc(slices.Values(members), older)
	s, owners := &Server{}, map[claim]key.Name{}
	var fallback *Ingress
	for _, in := range members {
		if in.canary != nil {
			continue
		}
		s.addSettings(in, host)
		s.addAliases(in, host)
		// Unknown hosts go to the oldest Ingress that has only a default backend.
		if fallback == nil || host == hostname.Any && len(fallback.object.Spec.Rules) > 0 && len(in.object.Spec.Rules) == 0 {
			fallback = in
		}
		for p := range in.paths(host) {
			owner, taken := owners[p.claim]
			switch {
			case !p.isService:
			case !taken:
				owners[p.claim], s.regex = in.name(), s.regex || in.needsRegex(p.text)
			case owner != in.name():
				s.contested = put(s.contested, p.claim, owner)
			}
		}
	}
	if fallback == nil {
		return nil
	}
	if _, hasRoot := owners[claim{text: "/"}]; !hasRoot {
		s.fallback, s.regex = fallback.name(), s.regex || host != hostname.Any && fallback.needsRegex("/")
		owners[claim{}] = s.fallback
	}
	s.arrange(owners)
	s.addCanaries(host, members, owners)
	return s
}

func put[K comparable, V any](m map[K]V, k K, v V) map[K]V {
	if m == nil {
		m = map[K]V{}
	}
	m[k] = v
	return m
}

// needsRegex reports whether a path turns all paths of its host into regular expressions.
func (in *Ingress) needsRegex(path string) bool { return in.regex || in.rewrites(path) }

func (in *Ingress) rewrites(path string) bool { return in.rewrite != nil && in.target != path }

func (s *Server) addSettings(in *Ingress, host string) {
	own := in.settings()
	s.tls = s.tls || len(in.object.Spec.TLS) > 0 && host != hostname.Any
	s.passthrough, s.clients = s.passthrough || own.passthrough, cmp.Or(s.clients, own.clients)
	s.verifyOff = cmp.Or(s.verifyOff, own.verifyOff)
	if s.snippet == nil && own.snippet != nil {
		s.snippet, s.snippetOwner = own.snippet, in.name()
	}
	if s.appRoot == nil && own.appRoot != "" && own.appRoot != "/" && !in.blocked {
		redirect := statement{kind: returns, status: 302, text: own.appRoot, field: in.field("app-root")}
		s.appRoot = []statement{{kind: branches, name: "uri", op: "=", text: "/", body: &block{statements: []statement{redirect}}}}
	}
}

// arrange records how the paths of all Ingresses affect each other.
func (s *Server) arrange(owners map[claim]key.Name) {
	texts := map[string]bool{}
	for c := range owners {
		if _, both := owners[claim{text: c.text}]; c.exact && both {
			s.doubled = put(s.doubled, c.text, true)
		}
		texts[c.text] = true
	}
	if !s.regex {
		return
	}
	lengths, seen := map[int]int{}, map[int]int{}
	for text := range texts {
		lengths[len(text)]++
	}
	for _, text := range slices.Collect(maps.Keys(texts)) {
		if n := len(text); lengths[n]+lengths[n+1] > 1 {
			s.crowded = put(s.crowded, n, true)
		}
		if !strings.HasSuffix(text, "/") {
			texts[text+"/"] = true
		}
	}
	for _, text := range slices.Backward(slices.Sorted(maps.Keys(texts))) {
		if n := seen[len(text)]; n > 0 {
			s.order = put(s.order, text, n)
		}
		seen[len(text)]++
	}
}

// addCanaries pairs each path with its oldest canary.
func (s *Server) addCanaries(host string, members []*Ingress, owners map[claim]key.Name) {
	for _, in := range members {
		if in.canary == nil || in.denied {
			continue
		}
		for p := range in.canaryPaths(host) {
			_, hasMain := owners[p.claim]
			if _, taken := s.canaries[p.claim]; hasMain && !taken && p.isService {
				p.backend.Field = ""
				s.canaries = put(s.canaries, p.claim, canaryBackend{in.canary, in.name(), p.backend})
			}
		}
	}
}
