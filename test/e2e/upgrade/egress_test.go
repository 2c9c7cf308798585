//go:build cluster

package upgrade_test

import (
	"crypto/x509"
	"fmt"
	"net/http"

	"aether.io/aether/test/framework/outside"
	"aether.io/aether/test/framework/traffic"
)

const listedHost, otherHost = "api.outside.test", "other.outside.test"

const egressPolicy = `
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: bob}
spec:
  podSelector: {matchLabels: {app: bob}}
  allow: [{hostnames: [%s], ports: [80, 443, 3306]}]
`

// egress limits bob to one of two hosts outside the cluster.
type egress struct {
	strictMesh
	roots *x509.CertPool
}

func (m strictMesh) createEgressPolicy() egress {
	m.t.Helper()
	ca := outside.Start(m.t)
	m.rig.Apply(fmt.Sprintf(egressPolicy, listedHost))
	return egress{strictMesh: m, roots: ca.Pool()}
}

// clients returns one client for each way in which a hostname matches: by Host, by SNI and by resolved address.
func (e egress) clients(app, host string) (plain, secure, tcp traffic.Config) {
	e.t.Helper()
	dial, ip := e.from(app), outside.IP(host)
	plain = traffic.Config{Dial: dial, Address: ip + ":80", Host: host, Kinds: []traffic.Kind{traffic.Once, traffic.Fresh}}
	// Envoy cannot drain a connection that it does not decrypt, so an open one would hold the old agent until its deadline.
	secure = traffic.Config{Dial: traffic.WithTLS(dial, e.roots, host), Address: ip + ":443", Kinds: []traffic.Kind{traffic.Fresh}}
	tcp = traffic.Config{Dial: dial, Address: ip + ":3306", Kinds: []traffic.Kind{traffic.TCP}}
	return plain, secure, tcp
}

func (e egress) awaitReachable(app, host string) {
	e.t.Helper()
	plain, secure, tcp := e.clients(app, host)
	for _, config := range []traffic.Config{plain, secure, tcp} {
		e.awaitSuccess(config)
	}
}

func (e egress) denialsTo(host string) map[string]denial {
	e.t.Helper()
	plain, secure, tcp := e.clients("bob", host)
	return map[string]denial{
		"HTTP to " + host: e.respondsTo(request{dial: plain.Dial, address: plain.Address, host: host}, http.StatusForbidden, "no EgressPolicy"),
		"TLS to " + host:  closed(secure, traffic.Fresh),
		"TCP to " + host:  closed(tcp, traffic.TCP),
	}
}

func (e egress) start() (flows, map[string]denial) {
	e.t.Helper()
	e.awaitApplied("egresspolicy/bob")
	// A closed connection shows the policy only if the host responds to other pods.
	e.awaitReachable("alice", otherHost)
	plain, secure, tcp := e.clients("bob", listedHost)
	allowed := e.startFlows(featureInterval, map[string]traffic.Config{"HTTP egress": plain, "TLS egress": secure, "TCP egress": tcp})
	return allowed, e.denialsTo(otherHost)
}

// check checks that the new agent applies an edit to a pod whose rules the release wrote.
func (e egress) check() {
	e.t.Helper()
	e.rig.Apply(fmt.Sprintf(egressPolicy, otherHost))
	e.awaitApplied("egresspolicy/bob")
	e.awaitReachable("bob", otherHost)
	for name, d := range e.denialsTo(listedHost) {
		e.await(name+" is denied", func() error { return d.attempt(e.t.Context()) })
	}
}
