package podlabel

import "testing"

func TestScopeOf(t *testing.T) {
	for want, keys := range map[Scope][]string{
		Workload: {"", "app", "app.kubernetes.io/name", "app.kubernetes.io/version", "cronjob-name", "example.com/job-name"},
		Revision: {"pod-template-hash", "rollouts-pod-template-hash", "controller-revision-hash", "pod-template-generation"},
		Run: {
			"job-name", "controller-uid",
			"batch.kubernetes.io/job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-completion-index",
		},
		Replica: {"statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index", "topology.kubernetes.io/zone"},
	} {
		for _, key := range keys {
			if got := ScopeOf(key); got != want || IsGenerated(key) == (want == Workload) {
				t.Errorf("%q: got scope %d and generated %t, want scope %d", key, got, IsGenerated(key), want)
			}
		}
	}
}
