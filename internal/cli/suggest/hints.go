package suggest

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/mesh/observe"
)

// hints is what the configuration of a workload reveals about its destinations.
type hints struct {
	fixed       map[netip.Addr]bool     // the addresses in hostAliases and settings
	candidates  map[string]bool         // the hostnames that the workload may dial
	found       map[netip.Addr][]string // the candidates that resolve to an address
	ownResolver bool                    // the mesh neither uses nor trusts the pods' DNS servers
}

func (s *Survey) hints(w *workload) hints {
	h := hints{fixed: map[netip.Addr]bool{}, candidates: map[string]bool{}, found: map[netip.Addr][]string{}}
	for _, p := range w.pods {
		spec := &s.pods[types.UID(p.UID)].Spec
		h.ownResolver = h.ownResolver || spec.DNSPolicy == corev1.DNSNone || spec.DNSPolicy == corev1.DNSDefault
		for _, host := range s.configuredHosts(spec) {
			h.add(cmp.Or(s.cluster.externalNames[strings.TrimSuffix(host, ".svc")], host))
		}
		for _, o := range p.Outside {
			if len(o.Names) == 0 {
				h.add(serverNames(o)...)
			}
		}
	}
	for service, target := range s.cluster.externalNames {
		if strings.HasSuffix(service, "."+s.namespace) { // another tenant must not put its names into the policy
			h.add(target)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(h.candidates)) {
		for _, ip := range s.lookups[name] {
			h.found[ip] = append(h.found[ip], name)
		}
	}
	return h
}

func (h hints) add(hosts ...string) {
	for _, host := range hosts {
		ip, err := netip.ParseAddr(host)
		if err == nil {
			h.fixed[ip] = true
		} else if isHostname(host) && strings.Contains(host, ".") {
			h.candidates[host] = true
		}
	}
}

// serverNames returns the SNIs of a destination. It omits Host headers, which a reverse proxy takes from its visitors.
func serverNames(o observe.Outside) (names []string) {
	for _, opening := range o.Openings {
		if opening.Sent == observe.SentTLS && isHostname(opening.Name) {
			names = append(names, opening.Name)
		}
	}
	return names
}

// configuredHosts returns the hostnames and addresses in a pod's spec and ConfigMaps.
func (s *Survey) configuredHosts(spec *corev1.PodSpec) (hosts []string) {
	for _, alias := range spec.HostAliases {
		hosts = append(hosts, alias.IP)
	}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		hosts = append(hosts, hostsIn(strings.Join(slices.Concat(c.Command, c.Args), " "))...)
		for _, e := range c.Env {
			hosts = append(hosts, hostsIn(e.Name+"="+e.Value)...)
		}
	}
	for _, name := range configMapsOf(spec) {
		hosts = append(hosts, s.configMaps[name]...)
	}
	return hosts
}

func configMapsOf(spec *corev1.PodSpec) (names []string) {
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, from := range c.EnvFrom {
			if from.ConfigMapRef != nil {
				names = append(names, from.ConfigMapRef.Name)
			}
		}
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.ConfigMapKeyRef != nil {
				names = append(names, e.ValueFrom.ConfigMapKeyRef.Name)
			}
		}
	}
	for _, v := range spec.Volumes {
		if v.ConfigMap != nil {
			names = append(names, v.ConfigMap.Name)
		}
	}
	return names
}

// AddConfigMap records the hosts in a ConfigMap of the namespace.
func (s *Survey) AddConfigMap(c *corev1.ConfigMap) {
	for key, value := range c.Data {
		s.configMaps[c.Name] = append(s.configMaps[c.Name], hostsIn(key+"="+value)...)
	}
}

const dottedName = `([-\w]+(?:\.[-\w]+)+)`

var (
	// credential matches the value of a setting such as a password, and userInfo the part of a URL or DSN before its host.
	credential = regexp.MustCompile(`(?i)(password|passwd|pwd|secret|token|key)["']?[=: ]+[^\s;]+`)
	userInfo   = regexp.MustCompile(`\S*@`)
	// hostContext matches a name in a URL, after a setting such as DB_HOST, or before a port.
	hostContext = regexp.MustCompile(`(?i)(?://|(?:host|hostname|addr|address|server|endpoint|broker|\s-h)s?["']?[=: ]+["']?)` + dottedName + `|` + dottedName + `[:,]\d+\b`)
)

// hostsIn returns only text that its context marks as a host, because the results are sent to DNS servers.
func hostsIn(setting string) (hosts []string) {
	setting = credential.ReplaceAllString(setting, " ")
	setting = userInfo.ReplaceAllString(setting, "//")
	for _, m := range hostContext.FindAllStringSubmatch(setting, -1) {
		hosts = append(hosts, strings.ToLower(m[1]+m[2]))
	}
	return hosts
}

// withUnnamed returns the workloads that have called an address whose hostname is unknown.
func (s *Survey) withUnnamed() []*workload {
	return slices.DeleteFunc(s.workloads(newResult(s.namespace)), func(w *workload) bool {
		return len(s.cluster.destinations(w.traffic().Outside, s.hints(w), notes{}).unnamed) == 0
	})
}

// Candidates returns the hostnames that may belong to the addresses that no DNS answer has named, sorted.
func (s *Survey) Candidates() []string {
	all := map[string]bool{}
	for _, w := range s.withUnnamed() {
		maps.Copy(all, s.hints(w).candidates)
	}
	return slices.Sorted(maps.Keys(all))
}

// AddLookups records the addresses of Candidates.
func (s *Survey) AddLookups(l observe.Lookups) { maps.Copy(s.lookups, l.Addresses) }
