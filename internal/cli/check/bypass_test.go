package check

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/mesh"
)

func TestARuntimeThatDoesNotCallThePlugin(t *testing.T) {
	const created = 1000 // all times are in seconds
	at := func(seconds int64) metav1.Time { return metav1.Unix(seconds, 0) }
	for name, c := range map[string]struct {
		labeled, agentReady, joinedAfter, otherPod int64
		want                                       string
	}{
		"the newest pod started without it":  {joinedAfter: 3, want: "warning … Node node-1 … shop/web … mesh.cni.confDir"},
		"a newer pod started with it":        {otherPod: created + 1, want: "ok"},
		"the namespace joined later":         {labeled: created + 5, want: "ok"},
		"the namespace had only just joined": {labeled: created - 1, want: "ok"},
		"the agent started later":            {agentReady: created + 5, want: "ok"},
		"the pod had opted out":              {joinedAfter: 600, want: "ok"},
	} {
		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{{Time: new(at(c.labeled))}}}}
		managed := func(name, reason string, created int64) managedPod {
			return managedPod{name: name, node: "node-1", start: startOf(&corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{CreationTimestamp: at(created)},
				Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: mesh.Condition, Reason: reason, LastTransitionTime: at(created + c.joinedAfter)}}},
			}, namespace)}
		}
		f := &facts{clients: factOf([]*pod{{ready: true, running: true, Pod: corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{componentLabel: agentRole}}, Spec: corev1.PodSpec{NodeName: "node-1"},
			Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: at(c.agentReady)}}},
		}}}, nil)}
		f.managedPods.value = []managedPod{managed("shop/web", mesh.ReasonEnrolledWhileRunning, created), managed("shop/db", mesh.ReasonEnrolled, c.otherPod)}
		expectOne(t, name, f, checkPlugin, c.want)
	}
}
