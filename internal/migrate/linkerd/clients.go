package linkerd

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

// clients is a set of callers. The zero value has none.
type clients struct {
	meshed    []configv1.AccessSource
	plaintext networks
}

type networks []netip.Prefix

func allIdentities() []configv1.AccessSource {
	return []configv1.AccessSource{{Namespace: configv1.AnyNamespace}}
}

func allNetworks() networks {
	return networks{netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)}
}

func (n networks) contains(p netip.Prefix) bool {
	return slices.ContainsFunc(n, func(own netip.Prefix) bool { return own.Overlaps(p) && own.Bits() <= p.Bits() })
}

// entry returns the entry of plaintextPorts that opens a port to the networks.
func (n networks) entry(port int32) configv1.PlaintextPort {
	e := configv1.PlaintextPort{Port: port}
	if all := allNetworks(); n.contains(all[0]) && n.contains(all[1]) {
		return e
	}
	for _, p := range n {
		e.CIDRs = append(e.CIDRs, configv1.CIDR(p.String()))
	}
	slices.Sort(e.CIDRs)
	e.CIDRs = slices.Compact(e.CIDRs)
	return e
}

// parseNetwork also accepts an address.
func parseNetwork(text string) (netip.Prefix, bool) {
	text = strings.TrimSpace(text)
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	p, err := netip.ParsePrefix(text)
	return p.Masked(), err == nil
}

type network struct {
	CIDR   string   `json:"cidr"`
	Except []string `json:"except"`
}

// fromNetworks returns the callers with the given addresses. No rule for a caller in the mesh can check its address,
// so those callers are included only if the networks cover the cluster.
func (c *converter) fromNetworks(s *migrate.Subject, field string, list []network) (out clients) {
	for i, n := range list {
		p, valid := parseNetwork(n.CIDR)
		var except networks
		for _, text := range n.Except {
			hole, parsed := parseNetwork(text)
			except = append(except, hole)
			valid = valid && parsed
		}
		if valid {
			out.plaintext = append(out.plaintext, migrate.Subtract(p, except)...)
		} else {
			s.Unsupported(fmt.Sprintf("%s[%d]", field, i), "has an invalid CIDR, so it allows no caller")
		}
	}
	// Linkerd's default networks have an IPv6 range even in a cluster without IPv6.
	hasIPv4 := slices.ContainsFunc(c.clusterNetworks, func(p netip.Prefix) bool { return p.Addr().Is4() })
	uncovered := slices.DeleteFunc(slices.Clone(c.clusterNetworks), out.plaintext.contains)
	switch {
	case len(c.clusterNetworks) == 0 || slices.ContainsFunc(uncovered, func(p netip.Prefix) bool { return p.Addr().Is4() || !hasIPv4 }):
		s.Differs(field, "allows only callers outside the mesh, because it does not cover Linkerd's clusterNetworks; allow the others by their ServiceAccounts")
		return out
	case len(uncovered) > 0:
		s.Differs(field, "covers the cluster's IPv4 networks, so it allows all callers in the mesh, even over IPv6")
	}
	out.meshed = allIdentities()
	return out
}

// reference has the fields of all of Linkerd's references.
type reference struct {
	Group     string      `json:"group"`
	Kind      object.Kind `json:"kind"`
	Namespace string      `json:"namespace"`
	Name      string      `json:"name"`
}

func (r reference) serviceAccount(namespace string) configv1.AccessSource {
	return configv1.AccessSource{Namespace: cmp.Or(r.Namespace, namespace), ServiceAccount: &r.Name}
}

// folded returns the reference for comparisons. Linkerd ignores the letter case of groups and kinds.
func (r reference) folded() reference {
	r.Group = strings.ToLower(cmp.Or(r.Group, "core"))
	r.Kind = object.Kind(strings.ToLower(string(r.Kind)))
	return r
}

func referenceTo(apiGroup string, s *migrate.Subject) reference {
	return reference{apiGroup, s.Key.Kind, s.Key.Namespace, s.Key.Name}.folded()
}

func (r reference) is(apiGroup string, kind object.Kind) bool {
	return r.folded() == reference{apiGroup, kind, r.Namespace, r.Name}.folded()
}

func (r reference) isCore(kind object.Kind) bool { return r.is("", kind) }

// fromIdentities converts names such as web.shop.serviceaccount.identity.linkerd.cluster.local.
func (c *converter) fromIdentities(s *migrate.Subject, field string, names []string) (list []configv1.AccessSource) {
	for i, name := range names {
		local, inDomain := strings.CutSuffix(name, c.mesh.IdentitySuffix)
		dot := strings.LastIndex(local, ".")
		switch {
		case name == "*", strings.HasPrefix(name, "*.") && strings.HasSuffix(c.mesh.IdentitySuffix, name[1:]):
			list = append(list, allIdentities()...)
		case !inDomain || dot <= 0 || strings.Contains(strings.TrimPrefix(local, "*."), "*"):
			s.Unsupported(fmt.Sprintf("%s[%d]", field, i), "the caller is denied, because %q does not have the form ACCOUNT.NAMESPACE%s", name, c.mesh.IdentitySuffix)
		case local[:dot] == "*":
			list = append(list, configv1.AccessSource{Namespace: local[dot+1:]})
		default:
			list = append(list, configv1.AccessSource{Namespace: local[dot+1:], ServiceAccount: new(local[:dot])})
		}
	}
	return list
}

func (c *converter) readMeshTLS(s *migrate.Subject) (out clients) {
	var spec struct {
		Identities   []string    `json:"identities"`
		IdentityRefs []reference `json:"identityRefs"`
	}
	if !s.Decode(&spec) {
		return out
	}
	out.meshed = c.fromIdentities(s, "spec.identities", spec.Identities)
	for i, ref := range spec.IdentityRefs {
		switch {
		case ref.isCore(kindServiceAccount):
			out.meshed = append(out.meshed, ref.serviceAccount(s.Key.Namespace))
		case ref.isCore(object.Namespace) && ref.Name != configv1.AnyNamespace:
			out.meshed = append(out.meshed, configv1.AccessSource{Namespace: ref.Name})
		default:
			s.Unsupported(fmt.Sprintf("spec.identityRefs[%d]", i), "names no ServiceAccount or Namespace, so it allows no caller")
		}
	}
	return out
}

func (c *converter) readNetworks(s *migrate.Subject) clients {
	var spec struct {
		Networks []network `json:"networks"`
	}
	if !s.Decode(&spec) {
		return clients{}
	}
	return c.fromNetworks(s, "spec.networks", spec.Networks)
}
