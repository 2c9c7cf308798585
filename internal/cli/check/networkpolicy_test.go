package check

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

func TestNetworkPolicies(t *testing.T) {
	const (
		warning = "warning … NetworkPolicy shop/p … omits TCP port 18008"
		web     = "[{podSelector: {matchLabels: {app: web}}}]"
		system  = "[{namespaceSelector: {matchLabels: {name: system}}}]"
	)
	for spec, want := range map[string]string{
		"ingress: [{ports: [{port: 80}]}]":                                                     warning,
		"ingress: [{from: " + web + ", ports: [{port: http}]}]":                                warning,
		"ingress: [{from: " + system + ", ports: [{port: 80}]}]":                               warning,
		"ingress: [{ports: [{port: 80}, {port: 18008, protocol: UDP}]}], egress: [{}]":         warning,
		"ingress: [{from: " + system + "}, {from: " + web + ", ports: [{port: 80}]}]":          "warning … spec.ingress[1].ports",
		"egress: [{to: " + web + ", ports: [{port: 80, endPort: 90}]}]":                        "warning … spec.egress[0].ports",
		"ingress: [{ports: [{port: 80}, {port: 18008}]}]":                                      "ok",
		"ingress: [{ports: [{port: 1024, endPort: 65535}]}]":                                   "ok",
		"ingress: [{from: " + web + ", ports: [{port: 80}]}, {ports: [{protocol: TCP}]}]":      "ok",
		"ingress: [{from: [{ipBlock: {cidr: 192.0.2.0/24}}], ports: [{port: 80}]}]":            "ok",
		"ingress: [{from: [{podSelector: {matchLabels: {app: other}}}], ports: [{port: 80}]}]": "ok",
		"ingress: [{ports: [{port: 80}]}], podSelector: {matchLabels: {app: other}}":           "ok",
		"egress: [{ports: [{port: 53}, {port: 123, protocol: UDP}]}]":                          "ok",
		"egress: [{to: " + system + ", ports: [{port: 80}]}]":                                  "ok",
		"egress: [{ports: [{port: 80}]}], policyTypes: [Ingress]":                              "ok",
		"ingress: []": "ok",
	} {
		policy := networkingv1.NetworkPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "p"}}
		policy.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress}
		must.NoError(t, yaml.UnmarshalStrict([]byte("{"+spec+"}"), &policy.Spec))
		f := &facts{networkPolicies: factOf([]networkingv1.NetworkPolicy{policy}, nil)}
		for _, name := range []string{"shop", "system"} {
			f.namespaces.value = append(f.namespaces.value, corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"name": name}}})
		}
		f.managedPods.value = []managedPod{{namespace: "shop"}, {namespace: "shop", labels: map[string]string{"app": "web"}}}
		f.clients.value = []*pod{{Pod: corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "system", Labels: map[string]string{componentLabel: sharedProxyRole}}}}}
		expectOne(t, spec, f, checkNetworkPolicies, want)
	}
}
