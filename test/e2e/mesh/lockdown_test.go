//go:build cluster

package mesh_test

import (
	"net"
	"strings"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/outside"
)

// The test follows docs/guides/mesh-lockdown.md. No client retries, and each call uses a new connection.
func TestLockDownKeepsRealPrograms(t *testing.T) {
	r := newRig(t, managed)
	monitoring := r.sibling("monitoring")
	r.Deploy(app{Name: "operator", Node: serverNode, MilliCPU: 100}, app{Name: "stranger", Node: clientNode})
	monitoring.Deploy(app{Name: "legacy", Node: clientNode})
	scraper := startScraper(r, monitoring, "operator")
	worker := startWorker(t, r)
	webhook := startAdmission(r, "operator")
	check := func(step string) {
		t.Helper()
		r.expectProgress("Prometheus "+step, scraper.results)
		r.expectProgress("the webhook "+step, webhook.results)
		r.expectProgress("psql and ssh "+step, worker.results)
	}
	apply := func(policies string) {
		t.Helper()
		r.Apply(policies)
		r.Kubectl("wait", "--for=condition=Applied", "accesspolicies,egresspolicies", "--all", waitFlag)
	}
	check("without policies")

	suggested := r.Aetherctl("policy", "suggest", "--namespace", r.Namespace, "--duration", "20s")
	t.Log(suggested)
	apply(suggested)
	check("in audit mode")
	t.Log(r.Aetherctl("policy", "audit", "--namespace", r.Namespace)) // fails unless the audit is clean and complete

	apply(strings.ReplaceAll(suggested, "mode: Audit", "mode: Enforce"))
	r.label(mesh.DefaultAccessLabel + "=deny")
	check("under enforcement")
	// The pod has never resolved the standby's address, and may not reach it until the database's name leads there.
	r.awaitOutput(r.pod("worker"), psql(outside.IP(standbyHost), "select 1"), "psql: error")
	worker.failOver()
	check("after the failover")

	// Calls that were not watched are denied.
	web := net.JoinHostPort(r.podIP("operator"), "8080")
	r.awaitRefusal(monitoring.from("legacy"), web)
	r.awaitDenial(request{dial: r.from("stranger"), address: web}, r.identity("stranger"))
}
