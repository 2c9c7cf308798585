package trace

import (
	"fmt"
	"regexp"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
)

var challenge = regexp.MustCompile("^" + regexp.QuoteMeta(hcm.ChallengePath) + `[\w-]+$`)

// noteClientCertificates describes the handshake of the selected listener.
func (a *attempt) noteClientCertificates() {
	if !a.listener.Terminates() {
		return
	}
	switch clients := a.view.Clients(a.listener.Table.Port, a.request.serverName); {
	case !clients.Rejected.IsZero():
		a.note("%s", clients.Rejected.Message)
	case clients.Bundle == nil:
	case !clients.Optional && !clients.AllowMissing:
		a.note("the listener requires a client certificate")
	case len(a.gateway.HTTP.CertificateHeaders) > 0 || clients.AllowMissing:
		a.note("the listener asks for an optional client certificate")
	}
}

// refuseUnverified records the response to a request whose host has other client certificate settings than its
// connection, and reports whether it did.
func (a *attempt) refuseUnverified(received simulate.Received) bool {
	var listener gateway.Section // plain HTTP needs no listener for the host
	if a.listener != nil {
		listener = a.listener.Section
	}
	connection, name := a.view.Certificates(a.gateway.Name, listener, a.request.serverName), a.request.host
	var host hcm.VerifiedHost
	for _, h := range connection.Hosts {
		if hostname.Covers(h.Host, name) {
			host = h
			break
		}
	}
	status, target := connection.Status(host), received.Path+received.Query
	if status == 0 || connection.Plain && received.Method == "GET" && challenge.MatchString(target) {
		return false
	}
	a.respond(status, fmt.Sprintf("the connection does not have the client certificate settings of the host %s; see GatewayParameters clients.tls.clientCertificates", name))
	if status == 308 {
		a.Outcomes[0].Location = "https://" + name + host.PortSuffix() + target
	}
	return true
}
