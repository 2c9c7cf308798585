//go:build component && long

package agent_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/largemesh"
	"aether.io/aether/test/framework/must"
)

// TestLongNodeCost prints the results of "make bench-node", on lines that start with "result: ". It compares the agent of
// this tree with that of the latest release. It asserts only that the nodes carry calls and pass their probes.
func TestLongNodeCost(t *testing.T) {
	latest := build.LatestRelease().Version
	released := must.Get(build.Revision(t.Context(), must.Get(build.Root("."))(t), latest, t.Output()))(t)
	row := func(measure, before, now string) { t.Logf("result: %-44s %-60s %s", measure, before, now) }
	compare := func(name, measure string, run func(*testing.T, string) string) {
		var before, now string
		t.Run(name+"-released", func(t *testing.T) { before = run(t, filepath.Join(released, "bin", "aether-agent")) })
		t.Run(name+"-current", func(t *testing.T) { now = run(t, agentProgram(t)) })
		row(measure, before, now)
	}
	row("Mesh node", latest, "this tree")
	compare("memory", "Memory of a node with 110 pods among 50,000", restingMemory)
	compare("cpu", "CPU of an idle node with 2 pods", idleCPU)
}

func restingMemory(t *testing.T, program string) string {
	n := newLargeNode(t, program, 110, largemesh.Mesh{Services: 5000 - 2, Pods: 50_000 - 110})
	n.rest(t, settlePasses*passLength)
	return n.memoryUse(t)
}

func idleCPU(t *testing.T, program string) string {
	const settle, length = 10 * time.Second, 30 * time.Second
	n := newLargeNode(t, program, 2, largemesh.Mesh{Services: 1, Pods: 10})
	n.rest(t, settle)
	before, started := usage{n.agent.cpu(t), n.envoy.cpu(t)}, time.Now()
	n.rest(t, length)
	millicores := func(used time.Duration) float64 { return 1000 * used.Seconds() / time.Since(started).Seconds() }
	agent, envoy := millicores(n.agent.cpu(t)-before.agent), millicores(n.envoy.cpu(t)-before.envoy)
	return fmt.Sprintf("%.1f millicores = agent %.1f + Envoy %.1f", agent+envoy, agent, envoy)
}

// rest sends the node only the kubelet's probes, at the chart's periods.
func (n *largeNode) rest(t *testing.T, length time.Duration) {
	periodSeconds := map[string]int{healthAddress + "/readyz": 2, healthAddress + "/healthz": 10, envoyProbeAddress + "/healthz": 5}
	kubelet := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for second := range int(length.Seconds()) {
		for probe, period := range periodSeconds {
			if second%period == 0 {
				must.Get(get(kubelet, probe))(t)
			}
		}
		<-tick.C
	}
}
