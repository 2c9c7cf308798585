//go:build cluster

package chaos_test

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/pods"
)

// noisyTenant has a client and a server on the same nodes as those of meshTenant.
const noisyTenant = "noisy"

// envoyMemory is the chart's default limit for each node's Envoy.
const envoyMemory = 1 << 30

// floodTimeout limits each flood.
const floodTimeout = 10 * time.Minute

// The test itself serves port 7070 in the server's pod.
const floodService = `
apiVersion: v1
kind: Service
metadata: {name: flood}
spec: {selector: {app: server}, ports: [{name: http, port: 80, targetPort: 7070}, {name: tcp, port: 81, targetPort: 7071}]}
`

func (r *rig) noisy() *pods.Rig { return pods.In(r.T, r.current, noisyTenant) }

func (r *rig) createNoisyTenant() {
	r.Helper()
	n := r.noisy()
	n.Apply(fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s: "true"}}}`, noisyTenant, mesh.ManagedLabel))
	n.Apply(floodService)
	n.Deploy(pods.App{Name: "server", Node: serverNode}, pods.App{Name: "client", Node: clientNode})
	n.Kubectl("delete", "events", "--all")
}

// waitForWarning waits for an Event in the noisy namespace that names a limit.
func (r *rig) waitForWarning(limit string, reasons ...string) {
	r.Helper()
	r.eventually("an Event names "+limit, func(ctx context.Context) error {
		events := r.field(ctx, "events", noisyTenant, `{range .items[?(@.type=="Warning")]}{.reason} {.involvedObject.name}: {.message}{"\n"}{end}`)
		for line := range strings.Lines(events) {
			for _, reason := range reasons {
				if strings.HasPrefix(line, reason) && strings.Contains(line, limit) {
					r.Log(line)
					return nil
				}
			}
		}
		return fmt.Errorf("the warnings are %q", events)
	})
}

// createPorts creates four Services with 5,000 ports each, and deletes them again.
func (r *rig) createPorts() {
	n := r.noisy()
	var ports strings.Builder
	for port := 1; port <= 5000; port++ {
		fmt.Fprintf(&ports, "{name: p%d, port: %[1]d},", port)
	}
	remove := []string{"delete", "services", "--namespace=" + noisyTenant, "--selector=wide"}
	r.undo(remove...)
	for i := range 4 { // apply would exceed the size limit of annotations
		r.kubectl(fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: wide-%d, namespace: %s, labels: {wide: ""}}, spec: {selector: {app: none}, ports: [%s]}}`,
			i, n.Namespace, &ports), "create", "-f", "-")
	}
	r.waitForWarning("mesh.memoryPerNamespace", "MeshQuotaExceeded")
	for _, agent := range r.pods("agent") { // the oldest Service fits
		r.waitForMetricAbove(agent, `aether_agent_captured_destinations{set="tcp"}`, 5000)
	}
	r.hold(30 * time.Second)
	for name, agent := range r.pods("agent") {
		if captured, err := r.metric(r.Context(), agent, `aether_agent_captured_destinations{set="tcp"}`); err != nil || captured >= 10_000 {
			r.Errorf("%s captures %v ports, error %v", name, captured, err)
		}
	}
	r.kubectl("", remove...)
}

// flood starts the server of the floods, and returns a function that runs one against a port of its Service.
func (r *rig) flood() (*flood.Server, func(port string, run func(context.Context, *flood.Client))) {
	n, server := r.noisy(), &flood.Server{}
	for _, address := range []string{":7070", ":7071"} {
		flood.Serve(r, n.ListenIn(n.PodField("server", ".metadata.name"), address), server)
	}
	dial := n.DialFrom(n.PodField("client", ".metadata.name"))
	return server, func(port string, run func(context.Context, *flood.Client)) {
		ctx, cancel := context.WithTimeout(r.Context(), floodTimeout)
		defer cancel()
		client, sent := &flood.Client{Dial: dial, Address: n.ServiceAddress("flood", port)}, server.Sent()
		defer client.Close()
		if run(ctx, client); ctx.Err() != nil {
			r.Errorf("the flood did not reach its size in %s", floodTimeout)
		}
		r.hold(5 * time.Second)
		r.Logf("%s port %s: opened %d, downloaded %d MiB", timestamp(), port, client.Opened(), (server.Sent()-sent)>>20)
	}
}

// stallDownloads offers each of the two nodes twice its memory limit, with each protocol.
func (r *rig) stallDownloads() {
	server, run := r.flood()
	enough := func() func() bool {
		goal := server.Sent() + 2*2*envoyMemory
		return func() bool { return server.Sent() >= goal }
	}
	connections := func(ctx context.Context, c *flood.Client) { c.Connections(ctx, flood.Endless, enough()) }
	run("81", connections)
	r.waitForWarning("mesh.agent.envoy.resources.limits.memory", "MeshMemoryExceeded")
	run("80", connections)
	run("80", func(ctx context.Context, c *flood.Client) { c.Streams(ctx, enough()) })
}

// openConnections opens connections until the agents have closed a thousand. Depending on the machine, the node's limit
// is that of its memory or that of its file descriptors.
func (r *rig) openConnections() {
	_, run := r.flood()
	agents := r.pods("agent")
	shed := func(ctx context.Context) (sum float64) {
		for _, agent := range agents {
			for _, reason := range []string{mesh.ReasonConnectionsExceeded, mesh.ReasonMemoryExceeded} {
				n, _ := r.metric(ctx, agent, `aether_agent_shed_connections_total{reason="`+reason+`"}`) // absent until the first
				sum += n
			}
		}
		return sum
	}
	goal := shed(r.Context()) + 1000
	run("81", func(ctx context.Context, c *flood.Client) {
		for ctx.Err() == nil && shed(ctx) < goal {
			next := c.Opened() + 500
			c.Connections(ctx, flood.Empty, func() bool { return c.Opened() >= next })
		}
	})
	r.waitForWarning("open fewer connections", mesh.ReasonConnectionsExceeded, mesh.ReasonMemoryExceeded)
}
