package podpolicy

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

func outsideOf(rules []configv1.EgressRule, path *field.Path) (list []mesh.Outside, errs field.ErrorList) {
	for i, rule := range rules {
		hosts := mesh.Strings[string](rule.Hostnames)
		for j, cidr := range rule.CIDRs {
			r, err := wire.ParseRange(string(cidr))
			if err != nil {
				errs = append(errs, field.Invalid(path.Index(i).Child("cidrs").Index(j), cidr, "must be a CIDR without leading zeros"))
			}
			hosts = append(hosts, r.String())
		}
		for _, host := range hosts {
			d := mesh.Outside{Host: host}
			d.ByAddress = d.IsName() && rule.Match == configv1.EgressMatchAddress
			if len(rule.Ports) == 0 {
				list = append(list, d)
			}
			for _, port := range rule.Ports {
				d.Port = uint32(port)
				list = append(list, d)
			}
		}
	}
	return list, errs
}

// Egress is the sum of the EgressPolicies that select a pod.
type Egress struct {
	Rules, Audit *mesh.Egress // as in [mesh.Policies]
	// TooManyRules means that the policies exceed mesh.MaxOutside. The sum then allows less, starting with the
	// last policy.
	TooManyRules bool
}

// SumEgress combines the policies of a pod, which must be sorted by name. In the audit, the audited policies replace
// the enforced ones. Otherwise a narrower successor of a policy could not be tried.
func SumEgress(policies []Policy) (e Egress) {
	enforced, all := byMode(policies)
	e.Rules = e.sum(enforced)
	if all != nil {
		e.Audit = e.sum(all[len(enforced):])
	}
	return e
}

func (e *Egress) sum(policies []Policy) *mesh.Egress {
	if len(policies) == 0 {
		return nil
	}
	allow := newBounded[mesh.Outside](mesh.MaxOutside)
	var boundary mesh.Boundary
	for _, p := range policies {
		boundary = boundary.With(p.Boundary)
		allow.add(p.Outside...)
	}
	e.TooManyRules = e.TooManyRules || allow.exceeded
	return &mesh.Egress{Allow: allow.sorted(mesh.Outside.Compare), Boundary: boundary}
}
