package certs

import (
	"crypto/x509"
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/hostname"
)

// Candidate is one of a listener's certificates.
type Candidate struct {
	Secret   string   // SDS name
	DNSNames []string // in lower case
	Key      x509.PublicKeyAlgorithm
}

// Select arranges a listener's certificates so that the first one offered for a server name covers
// that name; see [envoy.CertificateGroup]. It returns the default certificates, and groups for the names that need
// others. serves reports whether a name belongs to the listener.
//
// A name is offered only the certificates that Envoy could choose for it, so no other one drains its connections.
func Select(list []Candidate, host string, serves func(name string) bool) (secrets []string, groups []envoy.CertificateGroup) {
	if len(list) == 0 {
		return nil, nil
	}
	byName := indexNames(list)
	secrets = byName.defaults(list, host)
	needsOthers := func(name string) bool { return len(byName[name]) > 0 && !slices.Equal(byName.covering(name), secrets) }
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		// The group of a wildcard would attract a name that has none.
		needsGroup := slices.ContainsFunc(hostname.Patterns(name), needsOthers)
		if name != host && needsGroup && hostname.Valid(name) && serves(name) {
			groups = addToGroup(groups, name, byName.covering(name))
		}
	}
	return secrets, groups
}

func addToGroup(groups []envoy.CertificateGroup, name string, secrets []string) []envoy.CertificateGroup {
	i := slices.IndexFunc(groups, func(g envoy.CertificateGroup) bool { return slices.Equal(g.Secrets, secrets) })
	if i < 0 {
		return append(groups, envoy.CertificateGroup{SNI: []string{name}, Secrets: secrets})
	}
	groups[i].SNI = append(groups[i].SNI, name)
	return groups
}

// nameIndex holds the certificates that have each DNS name, in the listener's order.
type nameIndex map[string][]Candidate

func indexNames(list []Candidate) nameIndex {
	index := nameIndex{}
	for _, c := range list {
		for _, name := range c.DNSNames {
			index[name] = append(index[name], c)
		}
	}
	return index
}

// covering returns the Secrets for a name. Like Envoy, it prefers an exact name to a wildcard.
func (x nameIndex) covering(name string) []string {
	_, parent, _ := strings.Cut(name, ".")
	return firstOfEachKey(slices.Concat(x[name], x["*."+parent]))
}

// defaults returns the Secrets that cover the listener's hostname, or else the first one and its counterpart with another
// key type. Those without a valid DNS name follow, because Envoy may know another name for them, such as the common name.
func (x nameIndex) defaults(list []Candidate, host string) []string {
	secrets := x.covering(host)
	if len(secrets) == 0 {
		related := []Candidate{list[0]}
		for _, name := range list[0].DNSNames {
			related = append(related, x[name]...)
		}
		secrets = firstOfEachKey(related)
	}
	for _, c := range list {
		if !slices.ContainsFunc(c.DNSNames, hostname.Valid) {
			secrets = appendNew(secrets, c.Secret)
		}
	}
	return secrets
}

// firstOfEachKey returns the first Secret of each key type.
func firstOfEachKey(list []Candidate) (secrets []string) {
	seen := map[x509.PublicKeyAlgorithm]bool{}
	for _, c := range list {
		if !seen[c.Key] {
			secrets = append(secrets, c.Secret)
		}
		seen[c.Key] = true
	}
	return secrets
}

// appendNew appends a value unless list contains it.
func appendNew(list []string, value string) []string {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

// Covering returns the certificates that have a name in common with host, or else the first one. Envoy
// loads a certificate once for each filter chain, so a chain for one host should not offer the others.
func Covering(list []Candidate, host string) []string {
	overlaps := func(name string) bool { _, common := hostname.Intersect(name, host); return common }
	useful := slices.DeleteFunc(slices.Clone(list), func(c Candidate) bool { return !slices.ContainsFunc(c.DNSNames, overlaps) })
	if len(useful) == 0 {
		useful = list[:min(1, len(list))]
	}
	secrets := indexNames(useful).covering(host)
	if len(secrets) > 0 && !hostname.IsWildcard(host) {
		return secrets
	}
	for _, c := range useful {
		secrets = appendNew(secrets, c.Secret)
	}
	return secrets
}
