package routing

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/must"
)

func TestPodAddressesArePublishedOnlyForAPolicy(t *testing.T) {
	r, require := newShop(t)
	apply := func(namespace, spec string) {
		o := &configv1.EgressPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "a", Generation: 1}}
		must.NoError(t, yaml.UnmarshalStrict([]byte(spec), &o.Spec))
		r.apply(change(o, object.EgressPolicy))
	}
	const ip = "10.0.0.1"
	var absent *meshv1.ClusterPod
	for _, name := range []string{"old", "new"} {
		pod := scheduledPod("legacy", name)
		pod.Status.PodIPs = []corev1.PodIP{{IP: ip}, {IP: "127.0.0.1"}}
		r.apply(change(pod, object.Pod))
	}
	apply("legacy", `{allowClusterPods: true}`)
	requireRecord(r, scope.Mesh(), ip, absent)

	apply("shop", `{allowClusterPods: true}`)
	require(func(w *meshv1.Workload) { w.Egress = &meshv1.Egress{AllPods: true} })
	requireRecord(r, scope.Mesh(), ip, &meshv1.ClusterPod{Ip: ip})
	requireRecord(r, scope.Mesh(), "127.0.0.1", absent)

	// An invalid policy keeps only the restriction.
	apply("shop", `{allowClusterPods: true, checkServiceEndpoints: true, allow: [{cidrs: [010.0.0.0/8]}]}`)
	require(func(w *meshv1.Workload) { w.Egress = &meshv1.Egress{CheckEndpoints: true} })
	requireRecord(r, scope.Mesh(), ip, absent)
}
