package podpolicy

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// PlaintextPort is a compiled entry of plaintextPorts.
type PlaintextPort struct {
	Rule   mesh.Rule      // names the entry, and matches the calls of all identities to its port
	Grants mesh.Plaintext // not empty

	// [ResolvePlaintext] sets these for one pod.
	Closed   string // why the entry opens nothing, and the fix
	Bypassed string // a Deny rule that its callers avoid by sending plaintext from one of the CIDRs
}

// Port returns the port of the pod.
func (e PlaintextPort) Port() uint16 { return e.Grants[0].Port }

// HasCIDRs reports whether the entry limits the addresses of the callers.
func (e PlaintextPort) HasCIDRs() bool { return e.Grants[0].Source.IsValid() }

// addPlaintext must follow addAccess.
func (p *Policy) addPlaintext(ports []configv1.PlaintextPort, path *field.Path, trustDomain string) (errs field.ErrorList) {
	for i, port := range ports {
		e := PlaintextPort{Rule: mesh.Rule{
			Name: fmt.Sprintf("%s/plaintextPorts[%d]", p.Name, i), Principals: []string{anyCaller(trustDomain)}, Ports: []uint32{uint32(port.Port)},
		}}
		if len(port.CIDRs) == 0 {
			e.Grants = mesh.Plaintext{{Port: uint16(port.Port)}}
		}
		for j, cidr := range port.CIDRs {
			source, err := wire.ParseRange(string(cidr))
			if err != nil {
				errs = append(errs, field.Invalid(path.Index(i).Child("cidrs").Index(j), cidr, "must be a CIDR without leading zeros"))
			}
			e.Grants = append(e.Grants, mesh.PlaintextGrant{Port: uint16(port.Port), Source: source})
		}
		p.Plaintext = append(p.Plaintext, e)
	}
	if len(ports) > 0 && len(p.Allow) == 0 {
		p.Isolates = false
	}
	return errs
}

// WithoutPlaintext returns the policy as an installation applies it that forbids plaintextPorts.
func (p Policy) WithoutPlaintext() Policy {
	p.PlaintextForbidden = len(p.Plaintext) > 0
	p.Plaintext = nil
	return p
}

// ResolvePlaintext returns copies of the policies that apply to a pod together, in which each entry of
// plaintextPorts is open or closed. An open entry without CIDRs is also an Allow rule, so that its callers can join
// the mesh.
func ResolvePlaintext(policies []Policy) []Policy {
	resolved := slices.Clone(policies)
	grants := newBounded[mesh.PlaintextGrant](mesh.MaxPlaintext)
	for i := range resolved {
		p := &resolved[i]
		p.Plaintext = slices.Clone(p.Plaintext)
		for j := range p.Plaintext {
			e := &p.Plaintext[j]
			e.Closed, e.Bypassed = e.conflict(policies)
			if e.Closed != "" {
				continue
			}
			grants.add(e.Grants...)
			if grants.exceeded {
				e.Closed = fmt.Sprintf("the pod's policies have more than %d pairs of plaintext port and CIDR; use wider CIDRs", mesh.MaxPlaintext)
			} else if !e.HasCIDRs() {
				p.Allow = append(slices.Clip(p.Allow), e.Rule)
			}
		}
	}
	return resolved
}

// conflict returns Closed and Bypassed. Plaintext does not pass Envoy, so no rule could check it.
func (e PlaintextPort) conflict(policies []Policy) (closed, bypassed string) {
	hasPort := func(r mesh.Rule) bool { return len(r.Ports) == 0 || slices.Contains(r.Ports, uint32(e.Port())) }
	for _, p := range policies {
		if p.Problem != "" {
			return "AccessPolicy " + p.Name + " is invalid, and may restrict the port; fix that policy", ""
		}
		for _, r := range slices.Concat(p.Deny, p.Allow) {
			if hasPort(r) && len(r.Requests) > 0 {
				return "plaintext would bypass the request conditions of AccessPolicy " + r.Name + "; remove them, or serve these callers on a separate port", ""
			}
		}
		for _, r := range p.Deny {
			switch {
			case !hasPort(r):
			case slices.Contains(r.Principals, e.Rule.Principals[0]):
				return "the Deny rule of AccessPolicy " + r.Name + " also matches callers without an identity; limit that rule to other ports", ""
			case !e.HasCIDRs():
				return "the callers that AccessPolicy " + r.Name + " denies could send plaintext instead; limit that rule to other ports, or add cidrs to the entry", ""
			default:
				bypassed = r.Name
			}
		}
	}
	return "", bypassed
}

// sumPlaintext returns the grants of the open entries of resolved policies.
func sumPlaintext(resolved []Policy) (sum mesh.Plaintext) {
	for _, p := range resolved {
		for _, e := range p.Plaintext {
			if e.Closed == "" {
				sum = append(sum, e.Grants...)
			}
		}
	}
	slices.SortFunc(sum, mesh.PlaintextGrant.Compare)
	return slices.Compact(sum)
}

// PlaintextOf returns the resolved entries of one of the pod's policies, in the policy's own mode.
func (a Access) PlaintextOf(policy string) []PlaintextPort {
	for _, p := range slices.Concat(a.Enforced, a.Audited) {
		if p.Name == policy {
			return p.Plaintext
		}
	}
	return nil
}
