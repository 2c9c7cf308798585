package istio

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// identity is a ServiceAccount. An empty part stands for all names that the input does not mention.
type identity = key.Name

// anonymous is a caller without mutual TLS.
var anonymous = identity{Namespace: "-"}

var (
	// namedPrincipal finds the namespace and the ServiceAccount that a pattern spells out.
	namedPrincipal = regexp.MustCompile(`/ns/([-a-z0-9]+)/(?:sa/([-a-z0-9.]+)$)?`)
	namedDomain    = regexp.MustCompile(`^([^*/]+)/ns/`)
)

// identityIn returns the identity that a value of a condition mentions.
func (p *policy) identityIn(a attribute, value string) identity {
	parts := namedPrincipal.FindStringSubmatch(value)
	namespace, name, qualified := strings.Cut(value, "/")
	switch {
	case a == principalAttribute && parts != nil:
		return identity{Namespace: parts[1], Name: parts[2]}
	case a == principalAttribute, hasWildcard(value):
		return identity{}
	case a == accountAttribute && !qualified:
		return identity{Namespace: p.Key.Namespace, Name: value}
	}
	return identity{Namespace: namespace, Name: name}
}

// collectIdentities lists the callers that the policies can tell apart.
func (c *converter) collectIdentities() {
	all := map[identity]bool{{}: true}
	add := func(id identity) {
		all[id] = true
		all[identity{Namespace: id.Namespace}] = true
	}
	for _, g := range c.gateways {
		add(g.identity())
	}
	for _, namespace := range c.Namespaces() {
		add(identity{Namespace: namespace})
		for _, pod := range c.pods[namespace] {
			add(identity{Namespace: namespace, Name: mesh.ServiceAccount(pod)})
		}
		for _, b := range c.bindings[namespace] {
			for _, cl := range b.clauses {
				for _, cond := range cl.only(callerAttributes...).conditions {
					for _, value := range cond.values {
						add(b.identityIn(cond.attribute, value))
					}
				}
			}
		}
	}
	c.identities = key.Sorted(all, identity.Compare)
}

// hasCaller reports whether a clause applies to a caller. A new Gateway counts as the gateway that it replaces.
func (c *converter) hasCaller(p *policy, cl clause, id identity) truth {
	for _, g := range c.gateways {
		if id == g.identity() {
			id.Name = mesh.ServiceAccount(g.pod)
		}
	}
	return cl.only(callerAttributes...).holds(func(cond condition, value string) truth {
		switch {
		case id == anonymous:
			return no
		case cond.attribute == accountAttribute && hasWildcard(value):
			return maybe
		case cond.attribute == accountAttribute:
			return truthOf(id == p.identityIn(accountAttribute, value))
		case value == "*":
			return yes
		case cond.attribute == principalAttribute:
			return c.isPrincipal(value, id)
		case id.Namespace == "":
			return min(maybe, truthOf(hasWildcard(value)))
		}
		matches, _ := path.Match(value, id.Namespace) // A malformed pattern names no namespace.
		return truthOf(matches)
	})
}

func (c *converter) isPrincipal(pattern string, id identity) (t truth) {
	domains := c.settings.trustDomains()
	if strings.Count(pattern, "/") != 4 { // Istio applies aliases only to a whole principal.
		domains = domains[:1]
	}
	for _, domain := range domains {
		t = max(t, isPrincipalIn(domain, pattern, id))
	}
	if other := c.otherDomain(pattern); other != "" && c.Istio.Raw == nil {
		return min(maybe, isPrincipalIn(other, pattern, id))
	}
	return t
}

// otherDomain returns the trust domain of a principal, unless it is known to be the mesh's own.
func (c *converter) otherDomain(pattern string) string {
	parts := namedDomain.FindStringSubmatch(pattern)
	if len(parts) < 2 || slices.Contains(c.settings.trustDomains(), parts[1]) {
		return ""
	}
	return parts[1]
}

func isPrincipalIn(domain, pattern string, id identity) truth {
	known := domain + "/ns/"
	if id.Namespace != "" {
		known += id.Namespace + "/sa/" + id.Name
	}
	if id.Name != "" {
		return truthOf(matchesPattern(pattern, known))
	}
	parts := namedPrincipal.FindStringSubmatch(pattern)
	prefix, isPrefix := strings.CutSuffix(pattern, "*")
	switch {
	case len(parts) == 3 && (parts[1] != id.Namespace || parts[2] != ""):
		return no
	case isPrefix && strings.HasPrefix(known, prefix):
		return yes
	}
	return min(maybe, truthOf(strings.HasPrefix(pattern, "*") || isPrefix && strings.HasPrefix(prefix, known)))
}

func everyone() []configv1.AccessSource {
	return []configv1.AccessSource{{Namespace: configv1.AnyNamespace}}
}

// callerRules returns rules whose from and notFrom together match a set of identities.
func (c *converter) callerRules(has func(identity) bool) (rules []configv1.AccessPolicyRule) {
	const maxSources = 64
	var wide configv1.AccessPolicyRule
	var accounts []configv1.AccessSource // They need their own rule, because notFrom can exclude their namespaces.
	members := map[identity]bool{}
	for _, id := range c.identities {
		members[id] = has(id)
		source, parent := configv1.AccessSource{Namespace: cmp.Or(id.Namespace, configv1.AnyNamespace)}, identity{}
		if id.Name != "" {
			source.ServiceAccount, parent.Namespace = &id.Name, id.Namespace
		}
		switch inherited := id != parent && members[parent]; {
		case members[id] == inherited:
		case inherited:
			wide.NotFrom = append(wide.NotFrom, source)
		case members[identity{}] && id.Name != "":
			accounts = append(accounts, source)
		default:
			wide.From = append(wide.From, source)
		}
	}
	for _, r := range []configv1.AccessPolicyRule{wide, {From: accounts}} {
		for from := range slices.Chunk(r.From, maxSources) {
			rules = append(rules, configv1.AccessPolicyRule{From: from, NotFrom: r.NotFrom})
		}
	}
	return rules
}

// callersOf returns the rules for the callers of a clause.
func (c *converter) callersOf(b *binding, cl clause) []configv1.AccessPolicyRule {
	for _, cond := range cl.only(principalAttribute).conditions {
		for _, value := range slice.Where(cond.values, func(value string) bool { return c.otherDomain(value) != "" }) {
			b.Unsupported(cl.field, "%s is not in the mesh's trust domain, so that caller gets no access; check that the input has the ConfigMap istio", value)
		}
	}
	c.noteWaypoints(b, cl)
	return c.callerRules(func(id identity) bool {
		t := c.hasCaller(b.policy, cl, id)
		if t == maybe {
			b.Differs(cl.field, "wildcards are resolved for the namespaces and ServiceAccounts of the input, and other callers that may match are denied")
		}
		return t == yes || t == maybe && !b.allows()
	})
}
