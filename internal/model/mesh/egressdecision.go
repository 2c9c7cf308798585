package mesh

import (
	"net/netip"
	"slices"
)

// Sent classifies the first data of a client.
type Sent string

// Values of Sent.
const (
	SentTLS     Sent = "tls"
	SentHTTP    Sent = "http"     // HTTP/1.1, or HTTP/2 without TLS
	SentHTTP10  Sent = "http/1.0" // Envoy checks its Host only at the web ports
	SentProxy   Sent = "proxy"    // a request to a forward proxy: CONNECT, or one with an absolute URL
	SentOther   Sent = "other"    // the client spoke first, in another protocol
	SentNothing Sent = "nothing"  // the server spoke first, or the connection stayed idle
	SentUnknown Sent = "unknown"  // the connection is older than the observation, or it ended before any data
)

// Connection is a TCP connection from a pod to an address outside the cluster. Its names are in lower case, without
// port and final dot.
type Connection struct {
	Address netip.Addr // the dialed address; if it is invalid, no CIDR matches
	Port    uint32
	// Resolved holds the names that the cluster's DNS has resolved to Address, for the pod or for the agent.
	Resolved []string
	Sent     Sent
	// Claimed is the SNI, the Host, or the host of an absolute URL. It is empty for CONNECT and for an address.
	Claimed string
}

// EgressDecision is the effect of enforced EgressPolicies on a Connection. The zero value is a denial.
type EgressDecision struct {
	Allowed bool
	By      Outside // the destination that allows the connection
	// Direct means that the kernel decides, and that the connection does not pass Envoy.
	Direct bool
	// Delayed means that Envoy waits 500 ms for the client before it dials the server.
	Delayed bool
	// Polled means that only the agent's own lookups count, so a new address is denied for some seconds.
	Polled bool
	// OtherServer means that Envoy dials the claimed name, which is not known to have the dialed address.
	OtherServer bool
	// Unverified means that the connection stays open, but that a new one depends on its first data, which is unknown.
	Unverified bool
}

// AddressPorts returns the ports at which a hostname matches only by address: those of FTP, SSH, Telnet, SMTP, POP3,
// IMAP, MySQL and NATS, whose servers speak first, and of Squid, whose requests name another host.
func AddressPorts() []uint16 {
	return []uint16{21, 22, 23, 25, 110, 143, 587, 2525, 3128, 3306, 4222}
}

// IsAddressPort reports whether a port is one of the AddressPorts.
func IsAddressPort(port uint32) bool { return slices.Contains(AddressPorts(), uint16(port)) }

// IsWebPort reports whether a port is one of the WebPorts.
func IsWebPort(port uint32) bool { return slices.Contains(WebPorts(), uint16(port)) }

// DirectPorts returns the ports at which the kernel allows the destination's addresses. 0 stands for all ports.
func (d Outside) DirectPorts() []uint16 {
	switch {
	case d.ByAddress || !d.IsName(), d.IsExactName() && IsAddressPort(d.Port):
		return []uint16{uint16(d.Port)}
	case d.IsExactName() && d.Port == 0:
		return AddressPorts()
	}
	return nil
}

// Decide returns the effect of enforcing e on a connection. For plaintext HTTP, it decides on one request.
func (e *Egress) Decide(c Connection) (decision EgressDecision) {
	if e == nil {
		return EgressDecision{Allowed: true, Direct: true}
	}
	for _, d := range e.Allow {
		if d.isDirect(c.Port) && d.hasAddress(c) {
			return EgressDecision{Allowed: true, By: d, Direct: true}
		}
		if !decision.Allowed {
			decision = d.decideInEnvoy(c)
		}
	}
	return decision
}

func (d Outside) isDirect(port uint32) bool {
	ports := d.DirectPorts()
	return slices.Contains(ports, 0) || slices.Contains(ports, uint16(port))
}

// hasAddress reports whether the dialed address and port belong to the destination.
func (d Outside) hasAddress(c Connection) bool {
	if !d.IsName() {
		return d.Matches(c.Address.WithZone("").String(), c.Port)
	}
	return slices.ContainsFunc(c.Resolved, func(name string) bool { return d.Matches(name, c.Port) })
}

func (d Outside) decideInEnvoy(c Connection) EgressDecision {
	switch {
	case d.ByAddress || !d.IsName() || IsAddressPort(c.Port):
	case c.isCheckedByName():
		if d.Matches(c.Claimed, c.Port) {
			return EgressDecision{Allowed: true, By: d, OtherServer: !slices.Contains(c.Resolved, c.Claimed)}
		}
	case !d.hasAddress(c):
	case c.Sent == SentUnknown:
		return EgressDecision{Allowed: true, By: d, Unverified: true}
	case d.IsExactName() && !IsWebPort(c.Port):
		return EgressDecision{Allowed: true, By: d, Polled: true, Delayed: c.Sent == SentNothing}
	}
	return EgressDecision{}
}

// isCheckedByName reports whether Envoy ignores the dialed address.
func (c Connection) isCheckedByName() bool {
	return c.Sent == SentHTTP || c.Sent == SentProxy || c.Sent == SentTLS && c.Claimed != "" || c.Sent == SentHTTP10 && IsWebPort(c.Port)
}
