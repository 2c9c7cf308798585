package workload

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
)

func TestWorkloadReasons(t *testing.T) {
	type (
		view = *meshView
		pod  = *corev1.Pod
	)
	for name, c := range map[string]struct {
		enrolled bool
		change   func(view, pod)
		want     string // the mode, the reason and the start of the message
	}{
		"permissive":           {true, func(view, pod) {}, "permissive : "},
		"strict":               {true, func(v view, _ pod) { v.labels["shop"][mesh.MTLSLabel] = "strict" }, "strict : "},
		"enrolled, no agent":   {true, func(v view, _ pod) { v.readyAgents["n"] = false }, "permissive NoReadyAgent: the pod's mesh connections may fail, because node n"},
		"enrolled, disabled":   {true, func(v view, _ pod) { v.settings.MeshEnabled = false }, "permissive NotRemoved"},
		"leaving lifts strict": {true, func(v view, _ pod) { v.labels["shop"] = map[string]string{mesh.MTLSLabel: "strict"} }, "permissive Leaving"},
		"enrolled, no access":  {true, func(v view, _ pod) { *v = meshView{} }, "unknown : "},
		"finished":             {true, func(_ view, p pod) { p.Status.Phase = corev1.PodSucceeded }, "none Finished"},
		"disabled":             {false, func(v view, _ pod) { v.settings.MeshEnabled = false }, "none MeshDisabled"},
		"removal":              {false, func(v view, _ pod) { v.removing = true }, "none MeshRemoval"},
		"not watched":          {false, func(v view, _ pod) { v.settings.Watched = []string{"blog"} }, "none NamespaceNotWatched"},
		"system, not watched":  {false, func(v view, p pod) { v.settings.Watched, p.Namespace = []string{"blog"}, "kube-system" }, "none SystemNamespace: the mesh depends"},
		"not managed":          {false, func(v view, _ pod) { v.labels["shop"] = nil }, "none NamespaceNotManaged: the namespace is not in the mesh; run: kubectl label --overwrite namespace shop aether.io/managed=true"},
		"opted out":            {false, func(_ view, p pod) { p.Labels = map[string]string{mesh.ManagedLabel: "false"} }, "none OptedOut: the pod has the label"},
		"host network":         {false, func(v view, p pod) { v.labels, p.Spec.HostNetwork = nil, true }, "none HostNetwork: the pod uses"},
		"runtime class": {false, func(v view, p pod) {
			v.policy.ExcludedRuntimeClasses, p.Spec.RuntimeClassName = []string{"kata"}, new("kata")
		}, "none ExcludedRuntimeClass: the pod's RuntimeClass"},
		"not scheduled":         {false, func(_ view, p pod) { p.Spec.NodeName = "" }, "none NotScheduled"},
		"no agent":              {false, func(v view, _ pod) { clear(v.readyAgents) }, "none NoReadyAgent: node n has no ready agent"},
		"not yet":               {false, func(view, pod) {}, "none Pending"},
		"labels are unreadable": {false, func(v view, _ pod) { v.labels = nil }, "none Unknown: the namespace's labels"},
		"release is unreadable": {false, func(v view, _ pod) { v.settings, v.readyAgents = nil, nil }, "none Unknown: the pod belongs"},
		"unconfirmed is not strict": {false, func(v view, p pod) {
			v.labels["shop"][mesh.MTLSLabel] = "strict"
			p.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionUnknown, Message: "rebooted"}}
		}, "unknown NoReadyAgent: rebooted"},
		"a pod that waits for its callers is not strict": {true, func(v view, p pod) {
			v.labels["shop"][mesh.MTLSLabel] = "strict"
			p.Status.Conditions[0].Reason = mesh.ReasonStrictPending
		}, "permissive StrictPending: the pod accepts plaintext"},
		"the agent was removed": {false, func(v view, p pod) {
			clear(v.readyAgents)
			p.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionFalse, Reason: mesh.ReasonAgentRemoved, Message: "selector"}}
		}, "none NoReadyAgent: selector"},
		"agent's reason": {false, func(_ view, p pod) {
			p.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionFalse, Reason: "PortInUse", Message: "18008"}}
		}, "none PortInUse: 18008"},
	} {
		t.Run(name, func(t *testing.T) {
			v := meshView{
				settings: &remote.Settings{MeshEnabled: true, TrustDomain: "td"}, readyAgents: map[string]bool{"n": true},
				labels: map[string]map[string]string{"shop": {mesh.ManagedLabel: "true"}},
			}
			p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop"}, Spec: corev1.PodSpec{NodeName: "n"}}
			if c.enrolled {
				p.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}
			}
			c.change(&v, p)
			w := v.describe(p)
			if got := w.MTLS + " " + w.Reason + ": " + w.Message; !strings.HasPrefix(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if has := w.Identity == "spiffe://td/ns/shop/sa/default"; has != (w.Meshed && v.settings != nil) {
				t.Errorf("identity %q of a pod with meshed=%t", w.Identity, w.Meshed)
			}
		})
	}
}
