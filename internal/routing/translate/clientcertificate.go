package translate

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// validation returns the client certificate settings of a port or of a verified hostname.
func (tr *translator) validation(c *incremental.Node, k credential.ClientsKey) credential.Validation {
	gw := tr.settings.Get(c, k.Port.Gateway)
	if k.Host == "" {
		return credential.Validation{Port: gw.Validation(k.Port.Port)}
	}
	return credential.Validation{Host: gw.Clients.Verified.For(k.Host)}
}

// clientsOf returns the client certificate validation for a server name or wildcard.
func (tr *translator) clientsOf(c *incremental.Node, port key.Port, gw resolvedGateway, name string) credential.Clients {
	return tr.credentials.Clients(c, credential.ClientsKey{Port: port, Host: gw.Clients.Verified.For(name).Host})
}

// addVerifiedHosts gives each verified hostname within a listener a certificate group, and returns the problems
// of their references. A hostname without a CA gets no group, so every chain refuses its requests.
func (tr *translator) addVerifiedHosts(c *incremental.Node, s gateway.Section, ch *chain, gw resolvedGateway) condition.Problem {
	var problems []condition.Problem
	for _, host := range ch.Within {
		clients := tr.clientsOf(c, s.Table.Port, gw, host)
		if !clients.Refs.IsZero() {
			problems = append(problems, clients.Refs.And(clients.Rejected))
		}
		if clients.Bundle == nil || len(ch.Secrets) == 0 {
			continue
		}
		if !slices.ContainsFunc(ch.Groups, func(g envoy.CertificateGroup) bool { return slices.Contains(g.SNI, host) }) {
			ch.Groups = append(ch.Groups, envoy.CertificateGroup{SNI: []string{host}, Secrets: certs.Covering(tr.candidates(c, ch.Secrets), host)})
		}
		ch.Groups = withClients(ch.Groups, clients.ClientCertificates, gw.Clients.Verified)
	}
	return condition.Combine(problems)
}

// withClients moves the server names to which clients applies into groups of their own.
func withClients(groups []envoy.CertificateGroup, clients envoy.ClientCertificates, hosts gateway.VerifiedHosts) (list []envoy.CertificateGroup) {
	for _, g := range groups {
		moved, rest := envoy.CertificateGroup{Secrets: g.Secrets, Clients: clients}, envoy.CertificateGroup{Secrets: g.Secrets, Clients: g.Clients}
		for _, name := range g.SNI {
			if hostname.Covers(clients.Host, name) && hosts.For(name).Host == clients.Host {
				moved.SNI = append(moved.SNI, name)
			} else {
				rest.SNI = append(rest.SNI, name)
			}
		}
		list = append(list, rest, moved)
	}
	return slices.DeleteFunc(list, func(g envoy.CertificateGroup) bool { return len(g.SNI) == 0 })
}

// clientsFor returns the settings of the handshake that a server name gets from an HTTPS chain.
func (ch chain) clientsFor(serverName string) envoy.ClientCertificates {
	for _, pattern := range hostname.Patterns(serverName) {
		for _, g := range ch.Groups {
			if slices.Contains(g.SNI, pattern) {
				return cmp.Or(g.Clients, ch.Clients)
			}
		}
	}
	return ch.Clients
}

// clientCAs returns the CA bundles that the chains of a port use.
func (tr *translator) clientCAs(c *incremental.Node, k key.Port, chains []chain) (list []*resource.Resource) {
	var hosts []string
	for _, ch := range chains {
		if hosts = append(hosts, ch.Within...); ch.Clients.Trust != "" {
			hosts = append(hosts, ch.Clients.Host)
		}
	}
	slices.Sort(hosts)
	for _, host := range slices.Compact(hosts) {
		list = append(list, tr.credentials.Clients(c, credential.ClientsKey{Port: k, Host: host}).Bundle)
	}
	return list
}
