//go:build component

package agent_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// newNoisyRig returns a running node, and its third pod.
func newNoisyRig(t *testing.T, configure func(*node)) (*rig, *netns.Pod) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	configure(r.node)
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	r.newPods(t)
	noisy := netns.New(t, r.config.NetnsDir)
	c.schedule("noisy", func(*meshv1.Workload) {})
	must.NoError(t, r.add(t, "noisy", noisy, timeout))
	c.schedule("noisy", running(noisy))
	return r, noisy
}

// The pod "noisy" floods the pod "web", which "client" keeps calling.
func TestNoisyPodLosesOnlyItsOwnConnections(t *testing.T) {
	const memoryLimit, connectionLimit = 256 << 20, 500
	r, noisy := newNoisyRig(t, func(n *node) { n.config.MemoryLimit, n.config.MaxConnections = memoryLimit, connectionLimit })
	c := r.cluster

	twiceTheLimit := func() func() bool {
		goal := r.downloads.Sent() + 2*memoryLimit
		return func() bool { return r.downloads.Sent() >= goal }
	}
	for _, tt := range []struct {
		name, address, warning string
		run                    func(context.Context, *flood.Client)
	}{
		{"idle connections", addressOf(r.web, probePort), "MeshConnectionsExceeded", func(ctx context.Context, f *flood.Client) {
			f.Connections(ctx, flood.Empty, func() bool { return f.Opened() >= connectionLimit })
		}},
		{"stalled TCP streams", addressOf(r.web, probePort), "MeshMemoryExceeded", func(ctx context.Context, f *flood.Client) {
			// This many streams would fill Envoy's heap, even on a kernel that buffers little of their data.
			sent := twiceTheLimit()
			f.Connections(ctx, flood.Endless, func() bool { return sent() && f.Opened() >= 230 })
		}},
		{"stalled HTTP/1 downloads", serviceAddress(), "", func(ctx context.Context, f *flood.Client) { f.Connections(ctx, flood.Endless, twiceTheLimit()) }},
		{"stalled HTTP/2 downloads", serviceAddress(), "", func(ctx context.Context, f *flood.Client) { f.Streams(ctx, twiceTheLimit()) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h2 := clientIn(r.client, true)
			h2.Transport.(*http.Transport).Protocols = unencryptedHTTP2()
			stop := r.sustain(t, post(clientIn(r.client, false), serviceAddress()), post(h2, serviceAddress()), post(onOneConnection(t, r.client), addressOf(r.web, probePort)))
			ctx, cancel := context.WithTimeout(t.Context(), 2*timeout)
			defer cancel()
			f := &flood.Client{Dial: noisy.DialContext, Address: tt.address}
			defer f.Close()
			tt.run(ctx, f)
			stop()
			must.NoError(t, ctx.Err())
			if tt.warning != "" { // the pods hold the two ends of the same connections, so either can be the heavier
				r.await(t, "an Event", func() error {
					if own := c.warned("noisy", tt.warning, "Helm value"); own != nil {
						if server := c.warned("web", tt.warning, fmt.Sprint("from ", noisy.IP)); server != nil {
							return errors.Join(own, server)
						}
					}
					return nil
				})
			}
		})
	}
}

// The last good configuration of an earlier release also has other socket options.
func TestARunningEnvoyGetsAnotherReceiveBuffer(t *testing.T) {
	r, _ := newNoisyRig(t, func(n *node) { n.config.ReceiveBufferKiB = 0 })
	r.await(t, "a request", r.meshed)
	r.stopAgent()
	r.config.ReceiveBufferKiB = 200
	r.startAgent()
	admin := envoyadmin.New(r.config.AdminSocket)
	defer admin.Close()
	r.await(t, "listeners with the new buffer", func() error {
		var active json.RawMessage
		err := admin.GetJSON(t.Context(), "/config_dump?resource=dynamic_listeners&mask=active_state", &active)
		return errors.Join(err, expect(bytes.Contains(active, []byte(`"102400"`)), true))
	})
	r.awaitHealth(t, health.Ready, "")
	r.await(t, "a request", r.meshed)
}
