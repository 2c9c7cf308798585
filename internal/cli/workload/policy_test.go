package workload

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
)

func TestWorkloadPolicies(t *testing.T) {
	named := metav1.ObjectMeta{Namespace: "shop", Name: "p"}
	access := func(spec configv1.AccessPolicySpec, conditions ...metav1.Condition) func(*meshView) {
		return func(v *meshView) {
			v.policies.add(&configv1.AccessPolicy{ObjectMeta: named, Spec: spec}, configv1.AccessPolicyStatus{Conditions: conditions})
		}
	}
	audit := configv1.AccessPolicySpec{Mode: configv1.PolicyModeAudit}
	requests := configv1.AccessPolicySpec{Mode: configv1.PolicyModeAudit, Rules: []configv1.AccessPolicyRule{
		{Action: configv1.AccessDeny, Ports: []int32{80}, HTTP: []configv1.HTTPAccess{{Methods: []string{"PUT"}}}},
	}}
	for name, c := range map[string]struct {
		byDefault mesh.DefaultAccess
		change    func(*meshView)
		want      string // the mode, the cells and the start of the port's message
	}{
		"enforced":               {mesh.DefaultAllow, access(configv1.AccessPolicySpec{}), "strict|p||neither"},
		"audit replaces default": {mesh.DefaultDeny, access(audit), "permissive|p(audit)||neither"},
		"invalid in audit mode":  {mesh.DefaultAllow, access(audit, metav1.Condition{Type: "Accepted", Status: metav1.ConditionFalse, Reason: "Invalid"}), "strict|p||"},
		"default of the chart":   {mesh.DefaultDeny, func(*meshView) {}, "strict|(default: deny)||"},
		"default of the label":   {mesh.DefaultDeny, func(v *meshView) { v.labels["shop"][mesh.DefaultAccessLabel] = "audit" }, "permissive|(default: audit)||"},
		"unknown default":        {mesh.DefaultDeny, func(v *meshView) { v.settings = nil }, "unknown|||"},
		"HTTP rule":              {mesh.DefaultDeny, access(requests), "strict|p(audit) (default: deny)||the server's node still parses HTTP, because an AccessPolicy"},
		"egress": {mesh.DefaultAllow, func(v *meshView) {
			v.egress.add(&configv1.EgressPolicy{ObjectMeta: named, Spec: configv1.EgressPolicySpec{Mode: configv1.PolicyModeAudit}}, configv1.AccessPolicyStatus{})
		}, "permissive||p(audit)|"},
	} {
		selector := map[string]string{"app": "cart"}
		v := meshView{
			settings: &remote.Settings{MeshEnabled: true, MeshAccess: c.byDefault, MeshHTTP: mesh.HTTPDeclared}, live: &instance.MeshConfig{},
			labels: map[string]map[string]string{"shop": {mesh.ManagedLabel: "true"}}, policies: podPolicies{}, egress: podPolicies{},
			services: map[string][]*corev1.Service{"shop": {{ObjectMeta: named, Spec: corev1.ServiceSpec{Selector: selector, Ports: []corev1.ServicePort{{Port: 80}}}}}},
		}
		c.change(&v)
		w := v.describe(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: selector},
			Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}},
		})
		if got := strings.Join([]string{w.MTLS, w.AccessSummary(), w.EgressSummary(), w.Ports[0].Message}, "|"); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
