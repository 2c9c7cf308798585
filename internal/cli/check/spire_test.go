package check

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
)

func TestSPIRE(t *testing.T) {
	for want, change := range map[string]func(*facts, *pod){
		"ok … trust domain example.org on 1 agent": func(*facts, *pod) {},
		"skipped … built-in CA":                    func(f *facts, _ *pod) { f.spireTrustDomain = "" },
		"failed … the controller's is other.org":   func(f *facts, _ *pod) { f.spireTrustDomain = "other.org" },
		"failed … agent-1: not a delegate": func(_ *facts, p *pod) {
			p.health.value = &readiness{Checks: []fleet.Check{{Name: fleet.CheckSPIRE, State: fleet.CheckFailed, Reason: "not a delegate"}}}
		},
		"failed … spire.adminSocket": func(f *facts, p *pod) {
			p.running, f.events = false, []corev1.Event{{Reason: "FailedMount", Message: `MountVolume.SetUp failed for volume "spire-admin"`}}
		},
		"warning … Pod shop/web: has no SVID: NoRegistrationEntry": func(f *facts, _ *pod) {
			f.managedPods.value = []managedPod{{name: "shop/web", failure: mesh.ReasonNoRegistrationEntry}}
		},
	} {
		agent := &pod{ready: true, running: true, Pod: corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "agent-1", Labels: map[string]string{componentLabel: agentRole}},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "aether-agent", Args: []string{"--discovery-bootstrap-endpoint=https://controller", "--spire-trust-domain=example.org"}}}},
		}}
		f := &facts{settings: settings{spireTrustDomain: "example.org"}, clients: factOf([]*pod{agent}, nil)}
		change(f, agent)
		if problem := mismatch(evaluate(f, []definition{{spire, checkSPIRE}}), outcome{spire: want}); problem != "" {
			t.Error(problem)
		}
	}
}
