package trace

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/mesh"
)

// outsideCall is a connection to a hostname or an IP address outside the cluster. The trace does not use DNS, so it
// knows either the address or a name that resolves to it.
type outsideCall struct {
	mesh.Connection
	host string // the hostname or address that the client dials
}

func (a *attempt) outsideCall(host string, caller pod) outsideCall {
	canonical := func(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
	c := outsideCall{host: canonical(host), Connection: mesh.Connection{Port: a.request.port, Sent: mesh.SentTLS}}
	sent := canonical(cmp.Or(a.Request.ServerName, a.Request.Host, host))
	if a.request.protocol == gatewayv1.TCPProtocolType {
		c.Sent = mesh.SentOther
	} else if a.request.protocol == gatewayv1.HTTPProtocolType {
		c.Sent = mesh.SentHTTP
	}
	if _, err := netip.ParseAddr(sent); err != nil && c.Sent != mesh.SentOther {
		c.Claimed = sent
	}
	for _, alias := range caller.Pod.Spec.HostAliases {
		if slices.Contains(alias.Hostnames, c.host) {
			a.note("hostAliases of %s gives %s the address %s", caller.Owner, c.host, alias.IP)
			c.host = alias.IP
		}
	}
	c.Address, _ = netip.ParseAddr(c.host) // invalid for a hostname
	if !c.Address.IsValid() {
		c.Resolved = []string{c.host}
	}
	return c
}

func (c outsideCall) allowedBy(e *mesh.Egress) bool { return e.Decide(c.Connection).Allowed }

// dependsOnDNS explains how the unknown address or name of a denied call could allow it, or returns "".
func (c outsideCall) dependsOnDNS(e *mesh.Egress) string {
	for _, d := range e.Allow {
		assumed := c
		switch r, isRange := d.Range(); {
		case isRange && !c.Address.IsValid():
			assumed.Address = r.Addr()
		case !isRange && c.Address.IsValid():
			assumed.Resolved = []string{d.Host}
		}
		switch {
		case !assumed.allowedBy(&mesh.Egress{Allow: []mesh.Outside{d}}):
		case d.IsName():
			return fmt.Sprintf("the call is allowed if %s is an address of an allowed hostname, such as %s; the trace does not use DNS, so trace that hostname", c.host, d.Host)
		default:
			return fmt.Sprintf("the call is allowed if the address of %s is in an allowed CIDR, such as %s; the trace does not use DNS, so trace that address", c.host, d.Host)
		}
	}
	return ""
}

// noteEgress describes how the enforcement of policies changes a call.
func (a *attempt) noteEgress(c outsideCall, e *mesh.Egress) {
	switch d := e.Decide(c.Connection); {
	case d.OtherServer:
		a.note("with the EgressPolicy enforced, Envoy dials the address that DNS returns for %s, instead of %s", c.Claimed, c.host)
	case d.Polled:
		a.note("without match: Address, an enforced EgressPolicy denies a new address of %s for some seconds, and delays a server that speaks first by 500 ms", c.host)
	case !d.Allowed && c.Claimed != "" && c.Claimed != c.host:
		a.note("the client sends the name %s, so hostnames of EgressPolicies are compared with that name", c.Claimed)
	}
}
