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
// that name; see [envoy.CertificateGroup]. It returns all certificates, starting with those that cover
// the listener's hostname, and at most one group per certificate. There are no groups if the first
// certificate suits every name. serves reports whether a name belongs to the listener.
func Select(list []Candidate, host string, serves func(name string) bool) (secrets []string, groups []envoy.CertificateGroup) {
	byName := map[string][]string{}
	for _, c := range list {
		for _, name := range c.DNSNames {
			byName[name] = appendNew(byName[name], c.Secret)
		}
	}
	covering := func(name string) []string { // like Envoy, prefer an exact name to a wildcard
		_, parent, _ := strings.Cut(name, ".")
		return slices.Concat(byName[name], byName["*."+parent])
	}
	secrets = appendNew(nil, covering(host)...)
	for _, c := range list {
		secrets = appendNew(secrets, c.Secret)
	}
	if len(list) < 2 {
		return secrets, nil
	}
	for _, c := range list {
		var g envoy.CertificateGroup
		for _, name := range slices.Compact(slices.Sorted(slices.Values(c.DNSNames))) {
			if name != host && byName[name][0] == c.Secret && hostname.Valid(name) && serves(name) {
				g.SNI, g.Secrets = append(g.SNI, name), appendNew(g.Secrets, covering(name)...)
			}
		}
		if len(g.SNI) > 0 {
			groups = append(groups, g)
		}
	}
	if len(groups) == 1 && groups[0].Secrets[0] == secrets[0] {
		return secrets, nil
	}
	return secrets, groups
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
