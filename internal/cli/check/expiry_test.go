package check

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
)

func TestMeshDeadline(t *testing.T) {
	now := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	client := func(name, role string, answer fact[*readiness]) *pod {
		p := &pod{running: true, ready: true, health: answer}
		p.ObjectMeta = metav1.ObjectMeta{Namespace: "aether-system", Name: name, Labels: map[string]string{componentLabel: role}}
		p.Status.Phase = corev1.PodRunning
		return p
	}
	answer := func(stream string, c *health.MeshCertificates) fact[*readiness] {
		return factOf(&readiness{MeshCertificates: c, Checks: []fleet.Check{{Name: health.CheckStream, State: stream, Reason: health.Disconnected}}}, nil)
	}
	in := func(d time.Duration) *health.MeshCertificates { return &health.MeshCertificates{NotAfter: now.Add(d)} }
	agent := client("agent", agentRole, answer(health.Failed, in(13*time.Hour)))
	old := client("old", agentRole, answer(health.Failed, nil))
	withMesh := settings{mesh: true}
	for name, c := range map[string]struct {
		settings settings
		pods     []*pod
		want     string
	}{
		"an agent": {withMesh, []*pod{agent}, "warning … start to fail at 2026-01-02T13:00:00Z (in 13h0m0s) … Pod aether-system/agent"},
		"a Gateway is first": {
			withMesh,
			[]*pod{agent, client("gateway", sharedProxyRole, answer(health.Failed, in(time.Hour)))},
			"warning … at 2026-01-02T01:00:00Z (in 1h0m0s) … Pod aether-system/gateway",
		},
		"expired":                      {withMesh, []*pod{client("agent", agentRole, answer(health.Failed, in(-time.Hour)))}, "failed … since 2026-01-01T23:00:00Z"},
		"an older release":             {withMesh, []*pod{old}, "skipped CannotRun … Pod aether-system/old is unknown"},
		"an older release and another": {withMesh, []*pod{old, agent}, "warning … at 2026-01-02T13:00:00Z or earlier"},
		"a pod that was not queried":   {withMesh, []*pod{agent, client("far", agentRole, fact[*readiness]{err: errNotQueried})}, "warning … or earlier"},
		"no mesh certificates":         {withMesh, []*pod{client("idle", agentRole, answer(health.Failed, &health.MeshCertificates{}))}, "ok"},
		"a pod with a stream":          {withMesh, []*pod{client("agent", agentRole, answer(health.OK, in(time.Hour)))}, "ok"},
		"SPIRE":                        {settings{mesh: true, spireTrustDomain: "example.org"}, []*pod{old}, "ok"},
		"no mesh":                      {settings{}, []*pod{old}, "ok"},
	} {
		f := &facts{settings: c.settings, now: now, clients: factOf(c.pods, nil), ca: factOf(&authority{}, nil)}
		report := evaluate(f, []definition{{controllerPods, checkControllerPods}, {expiry, checkExpiry}})
		if why := mismatch(report, outcome{controllerPods: "failed", expiry: c.want}); why != "" {
			t.Errorf("%s: %s", name, why)
		}
	}
}
