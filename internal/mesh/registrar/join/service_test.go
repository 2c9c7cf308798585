package join

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"
	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// recordOf returns the record of an edited Service.
func recordOf(t *testing.T, edit func(*corev1.Service)) *meshv1.Service {
	t.Helper()
	return decode(t, newJoin().Apply([]object.Change{service("cart", edit)}).Changed[0]).(*meshv1.Service)
}

func TestHTTPModeIsPresentOnlyWithTheLabel(t *testing.T) {
	if got := recordOf(t, func(*corev1.Service) {}); got.HttpOnDemand != nil {
		t.Errorf("without the label: %v", got)
	}
	for value, want := range map[string]bool{"on-demand": true, "declared": false, "ondemand": false, "": false} {
		got := recordOf(t, func(s *corev1.Service) { s.Labels = map[string]string{mesh.HTTPLabel: value} })
		if got.HttpOnDemand == nil || got.GetHttpOnDemand() != want {
			t.Errorf("%q: got %v, want http_on_demand: %t", value, got, want)
		}
	}
}

func TestPortsHaveTheirDeclarationAndNodePort(t *testing.T) {
	got := recordOf(t, func(s *corev1.Service) {
		s.Spec.Ports = []corev1.ServicePort{{Name: "http", Port: 80, NodePort: 30080}, {Name: "https", Port: 443}, {Name: "tcp-db", Port: 5432}}
	})
	want := []*meshv1.Port{{Port: 80, Http: true, NodePort: 30080}, {Port: 443}, {Port: 5432, Opaque: true}}
	if diff := cmp.Diff(want, got.GetPorts(), protocmp.Transform()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestLoadBalancerIPs(t *testing.T) {
	type edit = func(*corev1.Service)
	const eight = "192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5 192.0.2.6 192.0.2.7 192.0.2.8"
	mode := func(m corev1.LoadBalancerIPMode) edit {
		return func(s *corev1.Service) { s.Status.LoadBalancer.Ingress[0].IPMode = &m }
	}
	for name, c := range map[string]struct {
		ips, want string
		edit      edit
	}{
		"sorted and distinct":      {ips: "192.0.2.2 192.0.2.1 ::ffff:192.0.2.2", want: "192.0.2.1 192.0.2.2"},
		"at most eight":            {ips: "192.0.2.9 " + eight, want: eight},
		"guarded or invalid":       {ips: "127.0.0.1 169.254.0.9 0.0.0.0 224.0.0.1 lb.example"},
		"another family":           {ips: "2001:db8::1"},
		"both families":            {"2001:DB8::1 192.0.2.1", "192.0.2.1 2001:db8::1", func(s *corev1.Service) { s.Spec.IPFamilies = append(s.Spec.IPFamilies, corev1.IPv6Protocol) }},
		"ipMode VIP":               {"192.0.2.1", "192.0.2.1", mode(corev1.LoadBalancerIPModeVIP)},
		"ipMode Proxy":             {"192.0.2.1 192.0.2.2", "192.0.2.2", mode(corev1.LoadBalancerIPModeProxy)},
		"the status of a NodePort": {"192.0.2.1", "", func(s *corev1.Service) { s.Spec.Type = corev1.ServiceTypeNodePort }},
		"external IPs":             {"", "", func(s *corev1.Service) { s.Spec.ExternalIPs = []string{"192.0.2.1"} }},
	} {
		record := recordOf(t, func(s *corev1.Service) {
			s.Spec.Type = corev1.ServiceTypeLoadBalancer
			for ip := range strings.FieldsSeq(c.ips) {
				s.Status.LoadBalancer.Ingress = append(s.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: ip})
			}
			if c.edit != nil {
				c.edit(s)
			}
		})
		if got := strings.Join(record.GetLoadBalancerIps(), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
