package meshcheck

import (
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

func (x *checker) lintEgressPolicy(k object.Key, o *configv1.EgressPolicy) {
	p, effective := x.lintPodPolicy(k, "reach every destination")
	if !effective {
		return
	}
	for i, rule := range o.Spec.Allow {
		x.lintWildcard(k, fmt.Sprintf("spec.allow[%d]", i), rule)
	}
	for _, w := range x.Templates {
		if w.Pod.Namespace == k.Namespace && len(w.Pod.Spec.HostAliases) > 0 && p.Selects(w.Pod.Labels) {
			x.lintHostAliases(k, p, w)
		}
	}
}

// namelessProtocol returns the usual protocol of a port that Envoy inspects, if it starts with neither TLS nor HTTP.
func namelessProtocol(port int32) string {
	return map[int32]string{389: "LDAP", 445: "SMB", 1433: "SQL Server", 1521: "Oracle", 1883: "MQTT", 2049: "NFS", 5432: "PostgreSQL", 5439: "Redshift", 5672: "AMQP", 6432: "PostgreSQL", 26257: "CockroachDB"}[port]
}

func (x *checker) lintWildcard(k object.Key, path string, rule configv1.EgressRule) {
	i := slices.IndexFunc(rule.Hostnames, func(h configv1.EgressHostname) bool { return mesh.Outside{Host: string(h)}.IsWildcard() })
	if i < 0 || rule.Match == configv1.EgressMatchAddress {
		return
	}
	for j, port := range rule.Ports {
		field := fmt.Sprintf("%s.ports[%d]", path, j)
		if mesh.IsAddressPort(uint32(port)) {
			x.report(k, code.EgressWildcard, field, "%s matches no connection to port %d, at which Envoy reads no name; set match: Address", rule.Hostnames[i], port)
		} else if protocol := namelessProtocol(port); protocol != "" {
			x.report(k, code.EgressWildcard, field, "%s does not match %s at port %d, whose connections usually start without a name; set match: Address", rule.Hostnames[i], protocol, port)
		}
	}
}

func (x *checker) lintHostAliases(k object.Key, p podpolicy.Policy, w Workload) {
	all := &mesh.Egress{}
	for _, other := range x.Policies(k.Kind, k.Namespace) {
		if other.Audit == p.Audit && other.Selects(w.Pod.Labels) {
			all.Allow = append(all.Allow, other.Outside...)
		}
	}
	for _, alias := range w.Pod.Spec.HostAliases {
		if name := overriddenName(alias, p.Outside, all); name != "" {
			x.report(k, code.EgressHostAlias, "spec.allow", "hostAliases of %s gives %q the address %s, but the policy allows only the addresses in DNS; list that address in cidrs", w.Owner, name, alias.IP)
		}
	}
}

// overriddenName returns a name of an alias that one of the destinations lists, unless a CIDR of all allows its address.
func overriddenName(alias corev1.HostAlias, destinations []mesh.Outside, all *mesh.Egress) string {
	ip, err := netip.ParseAddr(alias.IP)
	if err != nil || ip.IsLoopback() {
		return ""
	}
	for _, d := range destinations {
		i := slices.IndexFunc(alias.Hostnames, func(name string) bool { return d.Matches(name, d.Port) })
		if i >= 0 && !all.Decide(mesh.Connection{Address: ip, Port: d.Port}).Allowed {
			return alias.Hostnames[i]
		}
	}
	return ""
}
