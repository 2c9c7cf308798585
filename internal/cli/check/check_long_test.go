//go:build cluster && long

package check

import (
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/must"
)

// TestLongFirstRelease checks an installation of 0.1.0. Its replicas know only their own
// proxies, and it has fewer permissions, fewer inspection pages and other error texts.
func TestLongFirstRelease(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.tree = must.Get(build.Revision(t.Context(), root, build.FirstRelease().Version, t.Output()))(r)
	r.programs = r.tree + "/bin"
	r.kubectl("", "apply", "--server-side", "-f", root+"/internal/source/crd/gateway-api", "-f", r.tree+"/charts/crds/templates")
	r.expect(outcome{gatewayAPICRDs: "ok", aetherCRDs: "warning … is older than aetherctl"}, planning(Plan{}))
	r.install("controller.replicas=2")
	want := outcome{
		aetherCRDs: "warning … is older than aetherctl", rbac: "ok", webhook: "ok", caRotation: "skipped NotApplicable",
		agents: "skipped NotApplicable", networkPolicies: "skipped NotApplicable", expiry: "ok … 2 SVIDs", proxies: "ok … 2 pods",
	}
	if !r.expect(want).Complete {
		t.Error("the report is incomplete")
	}
	r.proxy(r.pod(sharedProxy, "blocked", nil), closedIP, false)
	want[discoveryEndpoint], want[proxies] = "failed … connection refused … NetworkPolicies", "failed … Pod aether-system/blocked: NotReady NoIdentity"
	r.expect(want)
}
