package trace

import (
	"cmp"
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/translate"
)

// selectListener selects the served listener with the most specific hostname that covers the host or the TLS
// server name, and records the other listeners as candidates.
func (a *attempt) selectListener() {
	what, name := "host", a.request.host
	if a.request.http.Secure {
		what, name, a.Request.ServerName = "TLS server name", a.request.serverName, a.request.serverName
	}
	var best *translate.ListenerView
	for i := range a.gateway.Listeners {
		l := &a.gateway.Listeners[i]
		if !a.onPort(l) {
			continue
		}
		a.stage = noListener
		if (l.NotServed == "" || l.Closes) && hostname.Covers(l.Host, name) && (best == nil || hostname.CompareSpecificity(l.Host, best.Host) < 0) {
			best = l
		}
	}
	for i := range a.gateway.Listeners {
		if l := &a.gateway.Listeners[i]; l != best || l.Closes {
			a.add(a.losingListener(l, best, what, name))
		}
	}
	if best != nil && !best.Closes {
		a.useListener(best)
	}
}

// onPort reports whether a listener has the request's port, and a protocol that can carry the request.
func (a *attempt) onPort(l *translate.ListenerView) bool {
	r := a.request
	carries := l.Protocol == r.protocol || l.UsesSNI() && r.http.Secure || l.Protocol == gatewayv1.TCPProtocolType && r.protocol != gatewayv1.UDPProtocolType
	return l.Table.Port.Port == r.port && carries
}

// hasTCPPort reports whether a listener of any protocol but UDP has the request's port.
func (a *attempt) hasTCPPort() bool {
	return slices.ContainsFunc(a.gateway.Listeners, func(l translate.ListenerView) bool { return l.Table.Port.Port == a.request.port && !l.Table.UDP })
}

func (a *attempt) losingListener(l, best *translate.ListenerView, what, name string) Candidate {
	c := Candidate{Object: l.Parent().Object(l.Parent().Kind).String(), Listener: l.Name, Reason: NoMatch}
	switch {
	case l.Table.Port.Port != a.request.port:
		c.Field, c.Message = fieldPort, fmt.Sprintf("it listens for %s on port %d", l.Protocol, l.Table.Port.Port)
	case !a.onPort(l):
		c.Field, c.Message = fieldProtocol, fmt.Sprintf("it listens for %s", l.Protocol)
	case !hostname.Covers(l.Host, name):
		c.Field, c.Message = fieldHostname, fmt.Sprintf("it needs the %s %s", what, l.Host)
	case l.NotServed != "":
		c.Reason, c.Message = Rejected, l.NotServed
	default:
		c.Reason, c.Message = LowerPrecedence, fmt.Sprintf("listener %s has the more specific hostname %s", best.Name, best.Host)
	}
	return c
}

func (a *attempt) useListener(l *translate.ListenerView) {
	parent := l.Parent().Object(l.Parent().Kind)
	a.stage, a.listener, a.used = noRule, l, append(a.used, parent)
	a.Listener = &Listener{Object: parent.String(), Name: l.Name, Protocol: string(l.Protocol)}
	if l.Host != hostname.Any {
		a.Listener.Hostname = l.Host
	}
	if l.Passthrough {
		a.note("the listener passes TLS through to the backend")
	}
	a.noteClientCertificates()
	if a.gateway.ProxyProtocol == envoy.ProxyRequire && !l.Table.UDP {
		a.note("the listener requires a PROXY protocol header")
	}
}

// portServed reports whether the proxies accept connections with the request's port and protocol.
func (a *attempt) portServed() bool {
	for i := range a.gateway.Listeners {
		if l := &a.gateway.Listeners[i]; a.onPort(l) && l.NotServed == "" {
			return true
		}
	}
	return false
}

// closeConnection records the outcome of a connection that no listener accepts.
func (a *attempt) closeConnection() {
	r := a.request
	message := fmt.Sprintf("no listener on port %d serves the TLS server name %s", r.port, cmp.Or(r.serverName, "(clients send none for an IP address)"))
	switch {
	case a.stage == noPort:
		message = fmt.Sprintf("no listener accepts %s on port %d; the Gateway has %s", r.protocol, r.port, a.ports())
	case !a.portServed():
		message = fmt.Sprintf("no %s listener on port %d is programmed", r.protocol, r.port)
	}
	a.Outcomes = []Outcome{{Percent: 100, Closed: true, Message: message}}
}
