//go:build cluster && long

package kubernetes_test

import (
	"context"
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
)

func TestLongCARotationInBothModes(t *testing.T) {
	for _, mode := range []string{rotation.ModeAuto, rotation.ModeExternal} {
		t.Run(mode, func(t *testing.T) {
			r := newRotationRig(t, mode)
			second, duringSwitch := r.rotateUnderFaults()

			// A ConfigMap that is replayed while no controller runs does not bring back the first root.
			for _, c := range r.replicas {
				kill(c.cmd)
			}
			replay, _ := json.Marshal(corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Annotations: duringSwitch.Annotations}, Data: duringSwitch.Data})
			r.kubectl("", "patch", "configmap", "-n", namespace, cakube.BundleName, "--type=merge", "-p", string(replay))
			r.flags = []string{"--discovery-ca-step-deadline=1h", "--discovery-ca-bundle-refresh=1s"}
			r.restart(r.replicas[:]...)
			r.awaitOnly(second)

			// A deleted ConfigMap is restored with the state of the rotation.
			r.begin(second)
			_, before := r.await(ca.StepPrepare, second.CA.ID, offlineClient)
			r.kubectl("", "delete", "configmap", "-n", namespace, cakube.BundleName)
			r.eventually("the restored rotation state", func(context.Context) bool {
				return r.jsonpath("configmap", namespace, cakube.BundleName, `{.metadata.annotations.config\.aether\.io/ca-rotation}`) != ""
			})
			if _, after := r.await(ca.StepPrepare, second.CA.ID, offlineClient); len(after.Roots) != 2 || !after.Since.Equal(before.Since) {
				t.Errorf("before the deletion: %+v\nafter: %+v", before, after)
			}

			// Without the offline pod, the rotation needs no help and cuts nothing.
			r.kubectl("", "delete", "pod", "-n", namespace, "offline", "--force", "--grace-period=0")
			_, third := r.await(ca.StepIdle, second.CA.ID)
			if len(third.Cuts) > 0 {
				t.Errorf("cut %+v", third.Cuts)
			}
			r.awaitOnly(third)
			r.checkLastKnownGood()
		})
	}
}
