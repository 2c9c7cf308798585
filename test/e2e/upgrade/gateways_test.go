//go:build cluster

package upgrade_test

import (
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// requestInterval leaves most of a small machine's CPU to the upgrade.
const requestInterval = 100 * time.Millisecond

// dedicatedGateway has its own proxies and is otherwise the same as fixture.Gateway.
const dedicatedGateway = fixture.Gateway + `  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {mode: Dedicated, drainSeconds: 30, dedicated: {replicas: 1}}
`

// tenants each have a namespace with one Gateway. The shared Gateways are created in reverse
// alphabetical order, so a controller that allocated their ports again would swap them.
var tenants = []struct{ namespace, gateway string }{
	{"shared-b", fixture.Gateway}, {"shared-a", fixture.Gateway}, {"dedicated", dedicatedGateway},
}

// gateways are the Gateways of the tenants. They use only features that every release has.
type gateways struct {
	testCluster
	certificate fixture.Certificate
	addresses   map[string]string // by namespace
}

func (c testCluster) createGateways() gateways {
	c.t.Helper()
	g := gateways{testCluster: c, certificate: fixture.NewCertificate(c.t), addresses: map[string]string{}}
	for _, tenant := range tenants {
		ns := tenant.namespace
		c.kubectl("create", "namespace", ns)
		c.apply(ns, backend+g.certificate.Secret+tenant.gateway+fixture.Route("healthy", fixture.ValidMatch)+fixture.Route("quarantined", fixture.ValidMatch))
		g.addresses[ns] = c.awaitProgrammed(ns)
	}
	return g
}

func (g gateways) awaitRoutes(namespace string, routes ...string) {
	g.t.Helper()
	g.await("the routes of "+namespace+" respond", func() error {
		return g.certificate.CheckRoutes(g.t.Context(), g.addresses[namespace], 0, routes...)
	})
}

// degrade breaks each tenant's Secret and one of its routes. Their working versions then exist only in
// the controller's stored state.
func (g gateways) degrade() {
	g.t.Helper()
	for ns := range g.addresses {
		g.awaitRoutes(ns, "healthy", "quarantined")
		g.apply(ns, g.certificate.BrokenSecret+fixture.Route("quarantined", fixture.RejectedMatch))
	}
	for ns := range g.addresses {
		g.awaitOutput("Secret/"+ns+"/web", "get", system, "configmap/aether-last-good", "--output=jsonpath={.data.objects}")
		g.awaitOutput("HTTPRoute/"+ns+"/quarantined", "get", system, "configmap/aether-quarantine", "--output=jsonpath={.data}")
	}
}

// startTraffic sends requests to the quarantined route on the shared and on the dedicated proxies.
func (g gateways) startTraffic() flows {
	g.t.Helper()
	out := flows{}
	for _, ns := range []string{"shared-a", "dedicated"} {
		g.awaitRoutes(ns, "quarantined")
		out["Gateway "+ns] = traffic.StartWith(g.t, traffic.Config{
			Address: httpAddress(g.addresses[ns]), Host: "quarantined.example.com", Kinds: requestKinds, Interval: requestInterval,
		})
	}
	return out
}

func httpAddress(ip string) string { return net.JoinHostPort(ip, strconv.Itoa(fixture.HTTPPort)) }

// checkServing checks the routes after all pods were replaced. New pods have an empty last-good store, so
// all that they serve comes from the new controller.
func (g gateways) checkServing() {
	g.t.Helper()
	for ns := range g.addresses {
		g.apply(ns, fixture.Route("new", fixture.ValidMatch))
	}
	for ns, address := range g.addresses {
		g.awaitRoutes(ns, "new")
		// HTTPS needs the last known good Secret, and the second route needs its quarantine entry.
		if err := g.certificate.CheckRoutes(g.t.Context(), address, 0, "healthy", "quarantined"); err != nil {
			g.t.Errorf("namespace %s: %v", ns, err)
		}
		// A status on the new route shows that the new controller is the leader and writes to the API.
		const reasons = "--output=jsonpath={.status.parents[*].conditions[*].reason}"
		g.awaitOutput("Programmed", "get", "--namespace="+ns, "httproute/new", reasons)
		g.awaitOutput("RefusedByProxy", "get", "--namespace="+ns, "httproute/quarantined", reasons)
	}
}

// awaitNodePorts waits until there is a node port for both listeners of each Gateway, and returns them.
func (c testCluster) awaitNodePorts(gateways int) (ports string) {
	c.t.Helper()
	c.await("each Gateway has two node ports", func() error {
		ports = c.kubectl("get", "services", "--all-namespaces", "--output=jsonpath={.items[*].spec.ports[*].nodePort}")
		return wait.Expect(len(strings.Fields(ports)) == 2*gateways, "the node ports of %d Gateways are %q", gateways, ports)
	})
	return ports
}

// each returns a JSONPath template that prints the name and the fields of each item on one line.
func each(fields string) string {
	return `{range .items[*]}{.metadata.namespace}/{.metadata.name} ` + fields + `{"\n"}{end}`
}

// persistentState returns the values that an upgrade must not change.
func (c testCluster) persistentState() map[string]string {
	c.t.Helper()
	state := map[string]string{}
	for _, q := range []struct{ scope, object, path string }{
		{system, "secret/coxswain-discovery-ca", "{.data}"},
		{system, "configmap/coxswain-discovery-trust", `{.data} {.metadata.annotations.config\.aether\.io/epoch}`},
		{system, "configmap/aether-last-good", "{.data.objects}"},
		{system, "configmap/aether-quarantine", "{.data}"},
		{"--all-namespaces", "gateways", each("{.status.addresses}")},
		{"--all-namespaces", "services", each("{.metadata.uid} {.spec.clusterIP} {.spec.ports[*]['name','protocol','port','targetPort']} {.status.loadBalancer}")},
	} {
		state[q.object] = c.kubectl("get", q.scope, q.object, "--output=jsonpath="+q.path)
		if state[q.object] == "" {
			c.t.Fatalf("%s has no %s", q.object, q.path)
		}
	}
	return state
}

func (c testCluster) checkUnchanged(what string, before, after map[string]string) {
	c.t.Helper()
	if diff := cmp.Diff(before, after); diff != "" {
		c.t.Errorf("the upgrade changed %s (-before +after):\n%s", what, diff)
	}
}
