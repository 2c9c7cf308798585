// Package capture manages the nftables table "inet aether" in one pod's network namespace. The table
// redirects new connections to mesh destinations to Envoy's loopback listeners, and in strict mode
// resets new plaintext connections to the pod. With the table comes the return path, which brings the
// application's replies back to Envoy. No change affects an open connection, except Delete and [Direct.End].
//
// It needs Linux, CAP_SYS_ADMIN and CAP_NET_ADMIN.
package capture

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// Rules is the content of a table. The zero value captures and refuses nothing, but keeps redirected
// connections working.
type Rules struct {
	Destinations Destinations
	// Shared replaces Destinations, unless it is nil. Read omits it.
	Shared *Shared
	// Observed captures the Observed destinations as HTTP.
	Observed bool
	// Strict resets new inbound TCP connections, except those to Envoy on mesh.InboundPort, those from
	// the pod itself, and those from ProbeSources to ProbePorts that a Guard does not report as relayed.
	Strict bool
	// Plaintext lists further connections that strict mode accepts.
	Plaintext mesh.Plaintext
	// IPv6 means that Envoy also listens on IPv6. Otherwise mesh.InboundPort could belong to the
	// application on that family.
	IPv6 bool
	// ProbeSources are the addresses from which the kubelet may connect.
	ProbeSources []netip.Addr
	ProbePorts   []uint16
	// Slot selects the Envoy that receives new connections, both captured ones and those to mesh.InboundPort.
	Slot mesh.Slot
	// Egress applies to new connections that are not captured otherwise, unless they are to the Cluster addresses.
	Egress Egress
	// Boundary makes exceptions to the Cluster addresses. Read omits it.
	Boundary Boundary
	// Direct exempts the connections that the pod's [Direct] table allows from EgressCaptured.
	Direct bool
}

// Boundary holds the effect of a [mesh.Boundary] on a pod.
type Boundary struct {
	AllPods         bool             // adds the ClusterPods
	OutsideServices []netip.AddrPort // removes these Service ports
}

// Egress is the treatment of TCP connections to destinations outside the cluster.
type Egress uint8

// Values of Egress.
const (
	EgressOpen     Egress = iota // they pass
	EgressCaptured               // they go to Envoy
	EgressRefused                // they are reset
)

// Destinations are the addresses to capture. The value is immutable, so build it once and share it
// between all tables. The zero value is empty.
type Destinations struct {
	sets                 [setCount][]key
	observed4, observed6 []key // the HTTP sets of observed pods
	allPods4, allPods6   []key // the cluster sets with the ClusterPods; empty without any
}

// NewDestinations encodes the destinations.
func NewDestinations(s mesh.Sets) Destinations {
	if len(s.NodePorts) == 0 {
		s.Nodes = nil
	}
	d := Destinations{sets: encode(s)}
	d.observed4, d.observed6 = d.sets[setHTTP4], d.sets[setHTTP6]
	if len(s.Observed) > 0 {
		http := slices.Concat(s.HTTP, s.Observed)
		d.observed4, d.observed6 = keys(http, service4Key), keys(http, service6Key)
	}
	if len(s.ClusterPods) > 0 {
		cluster := slices.Concat(s.Cluster, s.ClusterPods)
		d.allPods4, d.allPods6 = keys(cluster, ipv4Key), keys(cluster, ipv6Key)
	}
	return d
}

// encode returns the keys of all but the Observed destinations and the ClusterPods.
func encode(s mesh.Sets) [setCount][]key {
	return [setCount][]key{
		setRefused4: keys(s.Refused, service4Key), setRefused6: keys(s.Refused, service6Key),
		setHTTP4: keys(s.HTTP, service4Key), setHTTP6: keys(s.HTTP, service6Key),
		setTCP4: keys(s.TCP, service4Key), setTCP6: keys(s.TCP, service6Key),
		setPods4: keys(s.Pods, ipv4Key), setPods6: keys(s.Pods, ipv6Key),
		setBalancers4: keys(s.LoadBalancers, service4Key), setBalancers6: keys(s.LoadBalancers, service6Key),
		setNodePorts4: keys(s.NodePorts, port4Key), setNodePorts6: keys(s.NodePorts, port6Key),
		setNodes4: keys(s.Nodes, ipv4Key), setNodes6: keys(s.Nodes, ipv6Key),
		setCluster4: keys(s.Cluster, ipv4Key), setCluster6: keys(s.Cluster, ipv6Key),
	}
}

// Sets decodes the destinations. Each list is sorted.
func (d Destinations) Sets() mesh.Sets {
	services := func(ipv4, ipv6 []key) []netip.AddrPort {
		return append(values(ipv4, key.service4), values(ipv6, key.service6)...)
	}
	addresses := func(ipv4, ipv6 []key) []netip.Addr { return append(values(ipv4, key.ipv4), values(ipv6, key.ipv6)...) }
	observed4, _ := difference(d.sets[setHTTP4], d.observed4)
	observed6, _ := difference(d.sets[setHTTP6], d.observed6)
	pods4, _ := difference(d.sets[setCluster4], d.allPods4)
	pods6, _ := difference(d.sets[setCluster6], d.allPods6)
	return mesh.Sets{
		ClusterPods:   addresses(pods4, pods6),
		Refused:       services(d.sets[setRefused4], d.sets[setRefused6]),
		HTTP:          services(d.sets[setHTTP4], d.sets[setHTTP6]),
		Observed:      services(observed4, observed6),
		TCP:           services(d.sets[setTCP4], d.sets[setTCP6]),
		Pods:          addresses(d.sets[setPods4], d.sets[setPods6]),
		LoadBalancers: services(d.sets[setBalancers4], d.sets[setBalancers6]),
		NodePorts:     append(values(d.sets[setNodePorts4], key.port4), values(d.sets[setNodePorts6], key.port6)...),
		Nodes:         addresses(d.sets[setNodes4], d.sets[setNodes6]),
		Cluster:       addresses(d.sets[setCluster4], d.sets[setCluster6]),
	}
}

// setID identifies one of the table's sets.
type setID int

const (
	setProbePorts setID = iota
	setProbeSources4
	setProbeSources6
	setMTLSPorts6
	setHTTP4
	setHTTP6
	setTCP4
	setTCP6
	setPods4
	setPods6
	setRefused4
	setRefused6
	setBalancers4
	setBalancers6
	setNodePorts4
	setNodePorts6
	setNodes4
	setNodes6
	setCluster4
	setCluster6
	setOutsideServices4
	setOutsideServices6
	setCount
)

// content is Rules in the kernel's encoding. Each set is sorted.
type content struct {
	sets [setCount][]key
	mode
	plaintext mesh.Plaintext // empty unless the mode is strict
	lookup    *Shared        // nil unless the mode is shared and the content is to be written
}

// mode determines the rules of the chains.
type mode struct {
	strict bool
	slot   mesh.Slot
	egress Egress
	direct bool
	// shared looks up destinations in the Shared sets, and observed includes the Observed ones.
	shared, observed bool
	// allPods looks up the shared ClusterPods, and outsideServices the sets of that name.
	allPods, outsideServices bool
}

func (r Rules) content() content {
	c := content{mode: mode{strict: r.Strict, slot: r.Slot, egress: r.Egress}, sets: r.Destinations.sets}
	if r.Shared != nil {
		c.sets, c.lookup, c.shared, c.observed = [setCount][]key{}, r.Shared, true, r.Observed
	} else if r.Observed {
		c.sets[setHTTP4], c.sets[setHTTP6] = r.Destinations.observed4, r.Destinations.observed6
	}
	c.direct = r.Direct && r.Egress == EgressCaptured
	if r.Egress == EgressOpen {
		c.sets[setCluster4], c.sets[setCluster6] = nil, nil
	} else {
		c.setBoundary(r.Boundary, r.Destinations)
	}
	if c.sets[setMTLSPorts6] = nil; r.IPv6 {
		c.sets[setMTLSPorts6] = keys([]uint16{mesh.InboundPort}, portKey)
	}
	if r.Strict {
		c.plaintext = r.Plaintext
	}
	c.sets[setProbePorts] = keys(r.ProbePorts, portKey)
	c.sets[setProbeSources4], c.sets[setProbeSources6] = keys(r.ProbeSources, ipv4Key), keys(r.ProbeSources, ipv6Key)
	return c
}

func (c *content) setBoundary(b Boundary, d Destinations) {
	c.allPods = b.AllPods && c.shared
	if b.AllPods && !c.shared && len(d.allPods4)+len(d.allPods6) > 0 {
		c.sets[setCluster4], c.sets[setCluster6] = d.allPods4, d.allPods6
	}
	c.outsideServices = len(b.OutsideServices) > 0
	c.sets[setOutsideServices4], c.sets[setOutsideServices6] = keys(b.OutsideServices, service4Key), keys(b.OutsideServices, service6Key)
}

func (c content) rules() Rules {
	return Rules{
		Destinations: Destinations{sets: c.sets, observed4: c.sets[setHTTP4], observed6: c.sets[setHTTP6]},
		IPv6:         len(c.sets[setMTLSPorts6]) > 0,
		Strict:       c.strict,
		Plaintext:    c.plaintext,
		Slot:         c.slot,
		Egress:       c.egress,
		Direct:       c.direct,
		ProbeSources: append(values(c.sets[setProbeSources4], key.ipv4), values(c.sets[setProbeSources6], key.ipv6)...),
		ProbePorts:   values(c.sets[setProbePorts], key.port),
	}
}

func (c content) equal(other content) bool {
	return c.mode == other.mode && slices.Equal(c.plaintext, other.plaintext) && slices.EqualFunc(c.sets[:], other.sets[:], slices.Equal)
}
