package certs

import (
	"slices"
	"strings"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/hostname"
)

// Candidate is one of a listener's certificates.
type Candidate struct {
	Secret   string   // SDS name
	DNSNames []string // in lower case
}

// Select arranges a listener's certificates so that the first one offered for a server name covers
// that name; see [envoy.CertificateGroup]. It returns the certificates of the listener's own filter chain, starting
// with those that cover its hostname, and at most one group per certificate. serves reports whether a name belongs to
// the listener.
//
// A certificate for other names only adds a group, so the connections of the existing names are not drained.
func Select(list []Candidate, host string, serves func(name string) bool) (secrets []string, groups []envoy.CertificateGroup) {
	if len(list) == 0 {
		return nil, nil
	}
	byName := indexNames(list)
	secrets = appendNew(nil, append(byName.covering(host), list[0].Secret)...)
	preferred := secrets[0]
	grouped := map[string]bool{}
	for _, c := range list {
		var g envoy.CertificateGroup
		for _, name := range slices.Compact(slices.Sorted(slices.Values(c.DNSNames))) {
			if c.Secret == preferred {
				secrets = appendNew(secrets, byName[name]...)
			}
			ownChainSuits := c.Secret == preferred && !byName.underWildcard(name, preferred)
			if !ownChainSuits && name != host && byName[name][0] == c.Secret && hostname.Valid(name) && serves(name) {
				g.SNI = append(g.SNI, name)
				g.Secrets = appendNew(g.Secrets, byName.covering(name)...)
			}
		}
		for _, secret := range g.Secrets {
			grouped[secret] = true
		}
		if len(g.SNI) > 0 {
			groups = append(groups, g)
		}
	}
	for _, c := range list {
		if !grouped[c.Secret] { // Envoy may know a name for it, such as its common name
			secrets = appendNew(secrets, c.Secret)
		}
	}
	return secrets, groups
}

// nameIndex holds the Secrets that have each DNS name, in the listener's order.
type nameIndex map[string][]string

func indexNames(list []Candidate) nameIndex {
	index := nameIndex{}
	for _, c := range list {
		for _, name := range c.DNSNames {
			index[name] = appendNew(index[name], c.Secret)
		}
	}
	return index
}

// covering returns the Secrets for a name. Like Envoy, it prefers an exact name to a wildcard.
func (x nameIndex) covering(name string) []string {
	_, parent, _ := strings.Cut(name, ".")
	return slices.Concat(x[name], x["*."+parent])
}

// underWildcard reports whether the group of another Secret could attract the connections for a name.
func (x nameIndex) underWildcard(name, secret string) bool {
	return slices.ContainsFunc(hostname.Patterns(name), func(pattern string) bool {
		return len(x[pattern]) > 0 && x[pattern][0] != secret
	})
}

// appendNew appends the values that list does not contain yet.
func appendNew(list []string, values ...string) []string {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// Covering returns the certificates that have a name in common with host, or else the first one. Envoy
// loads a certificate once for each filter chain, so a chain for one host should not offer the others.
func Covering(list []Candidate, host string) []string {
	overlaps := func(name string) bool { _, common := hostname.Intersect(name, host); return common }
	useful := slices.DeleteFunc(slices.Clone(list), func(c Candidate) bool { return !slices.ContainsFunc(c.DNSNames, overlaps) })
	if len(useful) == 0 {
		useful = list[:min(1, len(list))]
	}
	secrets, _ := Select(useful, host, func(string) bool { return false })
	return secrets
}
