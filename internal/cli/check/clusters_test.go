package check

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/fleet"
)

func TestMultiClusterCheck(t *testing.T) {
	west := func(c fleet.Cluster) fleet.Registry {
		c.Name = "west"
		return fleet.Registry{Publisher: true, Clusters: []fleet.Cluster{{Name: "east", Local: true}, c}}
	}
	for want, status := range map[string]fleet.Registry{
		"2 clusters in etcd":                        west(fleet.Cluster{}),
		"the records of cluster west are stale: no": west(fleet.Cluster{StaleReason: "no"}),
		"two clusters are named west":               west(fleet.Cluster{NameConflict: true}),
		"cannot read etcd: refused":                 {ReadError: "refused"},
		"no registrar publishes":                    {},
	} {
		p := &pod{Pod: corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Args: []string{"--registry-backend=etcd"}}}}}}
		p.Labels = map[string]string{componentLabel: registrarRole}
		f := &facts{clients: factOf([]*pod{p}, nil), registries: []fact[registry]{factOf(registry{status, p}, nil)}}
		var text strings.Builder
		if err := evaluate(f, []definition{{multiCluster, checkClusters}}).Print(&text); err != nil || !strings.Contains(text.String(), want) {
			t.Errorf("want %q in the report (error %v):\n%s", want, err, &text)
		}
	}
}
