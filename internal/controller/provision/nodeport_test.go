package provision

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/routing/infra"
)

func TestUDPPortGetsTheNodePortOfItsTCPPort(t *testing.T) {
	tcp := corev1.ServicePort{Port: 443, Protocol: corev1.ProtocolTCP, NodePort: 30443}
	udp := func(nodePort int32) corev1.ServicePort {
		return corev1.ServicePort{Port: 443, Protocol: corev1.ProtocolUDP, NodePort: nodePort}
	}
	for name, c := range map[string]struct {
		spec infra.Spec
		live []corev1.ServicePort
		want int32 // requested for both ports; 0 leaves them to Kubernetes
	}{
		"a new UDP port":              {infra.Spec{Type: corev1.ServiceTypeNodePort}, []corev1.ServicePort{tcp}, 30443},
		"a pair stays together":       {infra.Spec{Type: corev1.ServiceTypeLoadBalancer}, []corev1.ServicePort{tcp, udp(30443)}, 30443},
		"an allocated port is kept":   {infra.Spec{Type: corev1.ServiceTypeNodePort}, []corev1.ServicePort{tcp, udp(31000)}, 0},
		"a fixed port wins":           {infra.Spec{Type: corev1.ServiceTypeNodePort, NodePorts: map[uint32]int32{443: 32000}}, []corev1.ServicePort{tcp}, 32000},
		"a change to ClusterIP":       {infra.Spec{Type: corev1.ServiceTypeClusterIP}, []corev1.ServicePort{tcp}, 0},
		"node ports are switched off": {infra.Spec{Type: corev1.ServiceTypeLoadBalancer, SkipNodePorts: true}, []corev1.ServicePort{tcp}, 0},
	} {
		c.spec.Ports, c.spec.UDPPorts = []uint32{443}, []uint32{443}
		spec := serviceSpec(c.spec)
		pairNodePorts(spec, &corev1.Service{Spec: corev1.ServiceSpec{Ports: c.live}})
		for _, p := range spec.Ports {
			if got := ptr.Deref(p.NodePort, 0); got != c.want {
				t.Errorf("%s: port %s requests node port %d, want %d", name, *p.Name, got, c.want)
			}
		}
	}
}
