package suggest

import (
	"net/netip"
	"slices"
	"strings"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/report"
)

// destination is a hostname, or else an address, that a rule must list.
type destination struct {
	address   netip.AddrPort
	name      string
	byAddress bool // the name needs match: Address
}

// destinations is all that a workload's EgressPolicy must allow.
type destinations struct {
	list    []destination
	pods    bool             // it needs allowClusterPods
	unnamed []netip.AddrPort // the addresses that may belong to a hostname that is unknown
}

// destinations decides how a policy lists each address.
func (c *Cluster) destinations(seen []observe.Outside, h hints, n notes) (d destinations) {
	resolved := map[netip.Addr][]string{} // one replica may have used a cached answer
	for _, o := range seen {
		if !o.Denied {
			resolved[o.Address.Addr()] = append(resolved[o.Address.Addr()], slice.Filter(o.Names, isHostname)...)
		}
	}
	for ip, names := range resolved {
		slices.Sort(names)
		resolved[ip] = slices.Compact(names)
	}
	var pods []string
	var named []observe.Outside
	for _, o := range seen {
		switch ip := o.Address.Addr(); {
		case o.Denied && len(o.Names) == 0:
			n.add("Left out: %s, which no CIDR of the enforced EgressPolicies has. If it is a cached address of one of their hostnames, keep that rule.", o.Address)
		case o.Denied:
			n.add("Left out: %s, which the enforced EgressPolicies do not list.", strings.Join(append([]string{o.Address.String()}, o.Names...), " "))
		case c.IsWatchedPod(ip):
			pods = append(pods, c.pods[ip])
		case c.services[ip] != "":
			d.list = append(d.list, destination{address: o.Address})
			n.add("%s is the cluster IP of Service %s, so the rule allows any endpoint that it gets. With checkServiceEndpoints, you can list the endpoints instead.", ip, c.services[ip])
		case len(resolved[ip])+len(h.found[ip]) > 0:
			o.Names = c.hostnames(ip, resolved[ip], h.found[ip], n)
			named = append(named, o)
			if h.fixed[ip] || h.ownResolver {
				d.list = append(d.list, destination{address: o.Address})
				n.add("%s is also listed by address, because the pod's spec sets that address or its own DNS servers.", ip)
			}
		case h.fixed[ip] || ip.IsLinkLocalUnicast():
			d.list = append(d.list, destination{address: o.Address})
			n.add("%s is listed by address, because it is link-local or the pod's spec sets it.", ip)
		default:
			d.list = append(d.list, destination{address: o.Address})
			for _, name := range serverNames(o) { // its addresses may rotate
				d.list = append(d.list, destination{address: o.Address, name: name})
			}
			d.unnamed = append(d.unnamed, o.Address)
			n.add("No DNS answer named %s. If the application dials a hostname, list that with match: Address instead, or a failover will be denied.", c.Describe(ip))
		}
	}
	d.list = append(d.list, namedDestinations(named, n)...)
	d.pods = len(pods) > 0
	if d.pods {
		slices.Sort(pods)
		n.add("allowClusterPods allows every pod of the cluster, because the addresses of these pods can change: %s.", report.Abbreviate(slices.Compact(pods)))
	}
	return d
}

// hostnames returns the names to list for an address, sorted.
func (c *Cluster) hostnames(ip netip.Addr, resolved, found []string, n notes) (names []string) {
	if len(resolved) == 0 {
		resolved = found
		n.add("No DNS answer in the period named %s. It is the current address of %s; check that the application dials that name.", ip, report.Abbreviate(found))
	}
	for _, name := range resolved {
		target := c.targetOf(name)
		if target != name {
			n.add("%s is the target of the ExternalName Service %s.", target, name)
		}
		names = append(names, target)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// namedDestinations keeps the name check, which also separates the sites on one address, for the hostnames and ports
// whose connections all pass it.
func namedDestinations(seen []observe.Outside, n notes) (list []destination) {
	type site struct {
		name string
		port uint16
	}
	// A connection whose start was not seen is taken to be like the others to its site.
	known, unknown := map[site]string{}, map[site]string{}
	for _, o := range seen {
		for _, opening := range o.Openings {
			obstacles, why := known, obstacle(o, opening)
			if opening.Sent == observe.SentUnknown {
				obstacles = unknown
			}
			for _, name := range o.Names {
				s := site{name, o.Address.Port()}
				obstacles[s] = max(obstacles[s], why) // the same choice in any order
			}
		}
	}
	for _, o := range seen {
		for _, name := range o.Names {
			s := site{name, o.Address.Port()}
			why, found := known[s]
			if !found {
				why = unknown[s]
			}
			if why != "" {
				n.add("Port %d of %s has match: Address, because %s. That also allows other sites at its addresses.", o.Address.Port(), name, why)
			}
			list = append(list, destination{address: o.Address, name: name, byAddress: why != ""})
		}
	}
	return list
}

// obstacle returns why the name check would deny, delay or redirect a connection, or "".
func obstacle(o observe.Outside, opening observe.Opening) string {
	byName, port := &mesh.Egress{}, uint32(o.Address.Port())
	for _, name := range o.Names {
		byName.Allow = append(byName.Allow, mesh.Outside{Host: name, Port: port})
	}
	switch d := byName.Decide(opening.Connection(o.Address, o.Names)); {
	case d.Direct:
		return ""
	case opening.Sent == observe.SentProxy:
		return "it is a forward proxy"
	case d.Unverified:
		return "the start of its connections was not seen"
	case d.Delayed:
		return "the name check would delay each connection"
	case d.Polled:
		return "the name check would deny a new address for some seconds"
	case !d.Allowed || d.OtherServer:
		return "the client does not send that name"
	}
	return ""
}
