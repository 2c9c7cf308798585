//go:build cluster

// Package chaos_test disrupts Aether's components and dependencies one at a time under continuous gateway
// and mesh traffic. No request may fail, and a new route must go live after each fault. The test prints a
// table of the results.
package chaos_test

import (
	"os"
	"regexp"
	"slices"
	"testing"
	"time"
)

// scenario is one fault.
type scenario struct {
	name     string
	settings settings
	// disconnects is the maximum number of disconnects of the long-lived WebSockets through the Gateways. A
	// terminating proxy closes its WebSockets when its drain period ends.
	disconnects int
	// replacesAgents allows each of the two agents to close the WebSocket between the pods in the same way.
	replacesAgents bool
	prepare        func(*rig) // optional; runs before the traffic starts
	fault          func(*rig) // returns when the fault has ended
}

// upgradeScenario starts from another revision, so it needs its own installation.
const upgradeScenario = "the chart is upgraded from the previous revision"

// The scenarios with short SVIDs come first, because a certificate with a long lifetime is not renewed when
// the lifetime is reduced. Each scenario must leave the system healthy.
var scenarios = []scenario{
	{name: upgradeScenario, settings: shortSVIDs, disconnects: 5, replacesAgents: true, fault: (*rig).upgrade},
	{name: "the CA is rotated", settings: shortSVIDs, fault: (*rig).rotate},
	{name: "the CA is rotated and the leader is killed at each step", settings: shortSVIDs, fault: (*rig).rotateAndKill},
	{name: "the leader is killed every 20 s", settings: shortSVIDs, fault: (*rig).killLeaders},
	{name: "the wire version is skewed and rolled back", settings: shortSVIDs, prepare: (*rig).buildSkewed, fault: (*rig).skew},
	{name: "the external CA is rotated by replacing its Secret", settings: externalCA, fault: (*rig).replaceCA},
	{name: "both controllers are down", settings: longSVIDs, fault: (*rig).stopControllers},
	{name: "the discovery link is cut", settings: longSVIDs, fault: (*rig).cutLink},
	{name: "the discovery link is black-holed", settings: longSVIDs, fault: (*rig).blackHoleLink},
	{name: "both controllers' pods are deleted", settings: longSVIDs, fault: (*rig).deleteControllers},
	{name: "a proxy's pod is deleted", settings: longSVIDs, disconnects: 2, fault: (*rig).deleteProxy},
	{name: "the trust bundle is deleted and then corrupted", settings: longSVIDs, disconnects: 2, fault: (*rig).corruptTrustBundle},
	{name: "a noisy neighbor creates 20000 Service ports", settings: longSVIDs, prepare: (*rig).createNoisyTenant, fault: (*rig).createPorts},
	{name: "a noisy neighbor stalls downloads", settings: longSVIDs, prepare: (*rig).createNoisyTenant, fault: (*rig).stallDownloads},
	{name: "a noisy neighbor opens connections beyond the node's limit", settings: longSVIDs, prepare: (*rig).createNoisyTenant, fault: (*rig).openConnections},
	{name: "etcd is killed", settings: longSVIDs, fault: (*rig).killEtcd},
	{name: "a node's kubelet is killed", settings: longSVIDs, fault: (*rig).killKubelet},
	{name: "a tenant's namespace is deleted", settings: longSVIDs, prepare: (*rig).createDeletedTenant, fault: (*rig).deleteTenant},
	{name: "the API server is down for two minutes", settings: longSVIDs, fault: (*rig).stopAPIServer},
	{name: "the GatewayClass is deleted", settings: longSVIDs, fault: (*rig).deleteClass},
	{name: "the GatewayClass is force-deleted and recreated", settings: longSVIDs, fault: (*rig).recreateClass},
}

// selected returns the scenarios that -scenarios matches and -skip-scenarios does not.
func selected(t *testing.T) []scenario {
	t.Helper()
	pattern, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("-scenarios: %v", err)
	}
	skip, err := regexp.Compile(*skipped)
	if err != nil {
		t.Fatalf("-skip-scenarios: %v", err)
	}
	var names string
	for _, s := range scenarios {
		names += "\n" + s.name
	}
	out := slices.DeleteFunc(slices.Clone(scenarios), func(s scenario) bool {
		return !pattern.MatchString(s.name) || *skipped != "" && skip.MatchString(s.name)
	})
	if len(out) == 0 {
		t.Fatalf("-scenarios %q and -skip-scenarios %q select none of:%s", *only, *skipped, names)
	}
	return out
}

func TestNoRequestIsLostWhen(t *testing.T) {
	list := selected(t)
	var results []result
	t.Cleanup(func() { printResults(os.Stdout, results) }) // after the cluster's removal, so that the table comes last
	r := newRig(t)
	if list[0].name == upgradeScenario {
		r.installPrevious(list[0].settings)
	} else {
		r.install(list[0].settings)
	}
	r.createTenant(mainTenant)
	for _, s := range list {
		row := result{fault: s.name}
		row.passed = t.Run(s.name, func(t *testing.T) { r.on(t).run(s, &row) })
		results = append(results, row)
	}
}

// run runs a scenario. It records the traffic in row even if the scenario fails.
func (r *rig) run(s scenario, row *result) {
	defer r.logStateIfFailed()
	if s.name != upgradeScenario {
		r.configure(s.settings)
	}
	r.createMeshTenant()
	if s.prepare != nil {
		s.prepare(r)
	}
	r.checkHealthy()
	// Aether must recover without restarting a client.
	clients := "agent"
	if s.disconnects == 0 {
		clients += ",shared-proxy,registrar"
	}
	before := r.incarnations(clients)

	load := r.send()
	defer func() { row.gateway, row.mesh = load.finish(s) }()
	r.load = load
	s.fault(r)
	row.recovery = r.checkHealthy()
	if now := r.incarnations(clients); !s.replacesAgents && before != "" && now != before {
		r.Errorf("the clients and their restarts are\n%s\nwere\n%s", now, before)
	}
}

// hold keeps a fault in place for a duration.
func (r *rig) hold(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.Context().Done():
		r.Fatal(r.Context().Err())
	}
}
