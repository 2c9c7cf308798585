package istio

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

type port struct {
	Number     int32  `json:"number"`
	Protocol   string `json:"protocol"`
	Name       string `json:"name"`
	TargetPort int32  `json:"targetPort"`
}

type serviceEntrySpec struct {
	Hosts      []string `json:"hosts"`
	Addresses  []string `json:"addresses"`
	Ports      []port   `json:"ports"`
	Location   string   `json:"location"`
	Resolution string   `json:"resolution"`
	ExportTo   exportTo `json:"exportTo"`
	Endpoints  []struct {
		Address string `json:"address"`
	} `json:"endpoints"`
}

type serviceEntry struct {
	*migrate.Subject
	serviceEntrySpec
}

type sidecarSpec struct {
	WorkloadSelector workloadSelector `json:"workloadSelector"`
	Egress           []struct {
		Hosts []string `json:"hosts"`
	} `json:"egress"`
	Outbound *struct {
		Mode string `json:"mode"`
	} `json:"outboundTrafficPolicy"`
	Ingress json.RawMessage `json:"ingress" unsupported:"the mesh neither redirects a pod's ports nor terminates other TLS than its own"`
}

type sidecar struct {
	*migrate.Subject
	scope
	hosts        []string
	registryOnly bool
}

func (c *converter) readServiceEntries() (list []serviceEntry) {
	for _, s := range c.Subjects("ServiceEntry") {
		e := serviceEntry{Subject: s}
		valid := s.Decode(&e.serviceEntrySpec)
		redirects := slices.ContainsFunc(e.Ports, func(p port) bool { return cmp.Or(p.TargetPort, p.Number) != p.Number })
		for _, endpoint := range e.Endpoints {
			redirects = redirects || !slices.Contains(slices.Concat(e.Hosts, e.Addresses), endpoint.Address)
		}
		guards := slice.Where(c.egressGuards, func(g egressGuard) bool { return g.applies(e) })
		switch {
		case !valid:
		case len(guards) > 0:
			s.Unsupported("spec.hosts", "no EgressPolicy lists these hosts, because calls to them would bypass %s", guards[0].key)
		case e.Location == "MESH_INTERNAL":
			s.Unsupported("spec.location", "only pods can join the mesh")
		case redirects:
			s.Unsupported("", "sends connections to another address or port; use a Service with an EndpointSlice")
		default:
			list = append(list, e)
		}
	}
	return list
}

func (c *converter) readSidecars() (list []sidecar) {
	for _, s := range c.Subjects("Sidecar") {
		var spec sidecarSpec
		valid := s.Decode(&spec)
		own := sidecar{Subject: s, scope: c.scope(s.Key.Namespace, spec.WorkloadSelector.Labels), registryOnly: c.Istio.RegistryOnly}
		if bytes.Contains(spec.Ingress, []byte(`"tls"`)) {
			s.Fallback(migrate.DenyCalls(own.namespace, own.selector()))
		}
		if spec.Outbound != nil { // An empty mode means REGISTRY_ONLY.
			own.registryOnly = spec.Outbound.Mode != "ALLOW_ANY"
		}
		for _, listener := range spec.Egress {
			own.hosts = append(own.hosts, listener.Hosts...)
		}
		switch {
		case !valid && len(spec.Egress) > 0 && own.registryOnly: // A field such as port may limit the hosts.
			own.hosts = nil
		case len(own.hosts) == 0 || slices.Contains(own.hosts, "*/*"):
			own.hosts = []string{"*/*"}
		case !own.registryOnly:
			widens(s, "spec.egress", "calls to unlisted Services get an identity, %s", gainsIdentity)
		}
		list = append(list, own)
	}
	return list
}

// defaultSidecar returns the settings for the pods that no Sidecar selects by label.
func (c *converter) defaultSidecar(sidecars []sidecar, namespace string) sidecar {
	for _, level := range []string{namespace, c.Istio.RootNamespace} {
		if found := slice.Where(sidecars, func(s sidecar) bool { return s.namespace == level && len(s.labels) == 0 }); len(found) > 0 {
			return found[0]
		}
	}
	if !c.Istio.RegistryOnly {
		return sidecar{}
	}
	k := c.Istio.Source
	s := c.Subject(k.Kind, k.Namespace, k.Name)
	if s == nil {
		s = c.Native(k)
	}
	return sidecar{Subject: s, scope: scope{namespace: c.Istio.RootNamespace}, hosts: []string{"*/*"}, registryOnly: true}
}

func (c *converter) convertEgress() {
	entries, sidecars := c.readServiceEntries(), c.readSidecars()
	for _, s := range slice.Where(sidecars, func(s sidecar) bool { return s.registryOnly && !slices.Contains(s.hosts, "*/*") }) {
		c.denyUnlistedServices(s, sidecars)
	}
	c.denyUnexportedServices(sidecars)
	filtered := c.denyFilteredCallers()
	for _, namespace := range c.namespaces {
		rest := c.defaultSidecar(sidecars, namespace)
		if rest.registryOnly && rest.namespace == c.Istio.RootNamespace {
			rest.Differs("", copiedFromRoot)
		}
		rest.scope = c.scope(namespace, nil)
		var earlier []scope
		for _, s := range append(slice.Where(sidecars, func(s sidecar) bool { return s.namespace == namespace && len(s.labels) > 0 }), rest) {
			shadowed := slices.ContainsFunc(earlier, func(o scope) bool { return selects(o.labels, s.labels) })
			switch {
			case shadowed, !s.registryOnly && !rest.registryOnly:
			case slices.ContainsFunc(filtered, func(o scope) bool { return o.namespace == namespace && o.overlaps(s.scope) }):
				c.restrictEgress(sidecar{Subject: s.Subject, scope: s.scope, registryOnly: true}, nil, nil)
				s.Unsupported("", "allows no outside destination in %s, because an EnvoyFilter may check those calls", namespace)
			default:
				c.restrictEgress(s, slice.Where(earlier, s.overlaps), entries)
			}
			earlier = append(earlier, s.scope)
		}
	}
}

// restrictEgress lists the destinations of a Sidecar's pods. Policies add up, so it leaves out the pods of others.
func (c *converter) restrictEgress(s sidecar, others []scope, entries []serviceEntry) {
	const maxRules = 32
	name := key.Name{Namespace: s.namespace, Name: s.Key.Name}
	rules := []configv1.EgressRule{{CIDRs: migrate.AllAddresses()}}
	s.Fallback(migrate.DenyEgress(s.namespace, s.selector()))
	var sources []serviceEntry
	if s.registryOnly {
		rules, sources = c.egressRules(s, entries)
		s.Differs("", "a denied request gets 403 instead of 502, and nodes and the pods behind Services are always reachable")
	}
	if slices.ContainsFunc(others, func(o scope) bool { return len(o.labels) > 1 }) {
		s.Add(object.EgressPolicy, name, migrate.DenyEgress(s.namespace, s.selector()))
	}
	for _, some := range chunks(rules, maxRules) {
		o := &configv1.EgressPolicy{Spec: configv1.EgressPolicySpec{PodSelector: s.without(others), Allow: some}}
		s.Add(object.EgressPolicy, name, o)
		for _, e := range sources {
			e.Share(o)
		}
	}
}

func (c *converter) egressRules(s sidecar, entries []serviceEntry) (rules []configv1.EgressRule, sources []serviceEntry) {
	for _, e := range entries {
		var hosts []string
		for _, text := range s.hosts {
			namespace, pattern := splitHost(text, s.namespace)
			for _, host := range e.Hosts {
				if both, overlap := hostname.Intersect(pattern, strings.ToLower(host)); overlap && (namespace == "*" || namespace == e.Key.Namespace) {
					hosts = append(hosts, both)
				}
			}
		}
		if len(hosts) > 0 && e.ExportTo.or(c.settings.DefaultServiceExportTo).includes(e.Key.Namespace, s.namespace) {
			rules = append(rules, e.rules(distinct(hosts))...)
			sources = append(sources, e)
		}
	}
	return rules, sources
}

func (e serviceEntry) rules(hosts []string) []configv1.EgressRule {
	byName := configv1.EgressRule{Hostnames: mesh.Strings[configv1.EgressHostname](hosts)}
	byAddress := configv1.EgressRule{Hostnames: byName.Hostnames, Match: configv1.EgressMatchAddress}
	if len(e.Addresses) > 0 {
		byAddress = configv1.EgressRule{CIDRs: cidrsOf(e.Addresses)}
		e.Differs("spec.addresses", "the mesh answers no DNS queries, so pods must dial these addresses, or names that the cluster's DNS resolves to them")
	}
	for _, p := range e.Ports {
		protocol := strings.ToUpper(p.Protocol)
		switch {
		case slices.Contains(httpProtocols, protocol), len(e.Addresses) == 0 && (protocol == "HTTPS" || protocol == "TLS"):
			byName.Ports = append(byName.Ports, p.Number)
		case protocol != "UDP":
			byAddress.Ports = append(byAddress.Ports, p.Number)
		}
	}
	if len(e.Addresses) == 0 && (len(byAddress.Ports) > 0 || !strings.HasPrefix(e.Resolution, "DNS")) {
		e.Differs("spec.hosts", "only the addresses of these hosts are reachable, while Istio accepts any dialed address")
	}
	return slice.Where([]configv1.EgressRule{byName, byAddress}, func(r configv1.EgressRule) bool { return len(r.Ports) > 0 })
}

// cidrsOf keeps a malformed value, so that the validation of the result reports it.
func cidrsOf(values []string) (list []configv1.CIDR) {
	for _, value := range values {
		if address, err := netip.ParseAddr(value); err == nil {
			value = netip.PrefixFrom(address, address.BitLen()).String()
		}
		if prefix, err := netip.ParsePrefix(value); err == nil {
			value = prefix.Masked().String()
		}
		list = append(list, configv1.CIDR(value))
	}
	return distinct(list)
}
