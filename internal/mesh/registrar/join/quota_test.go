package join

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/meshquota"
)

// wide returns a Service with many ports.
func wide(namespace, name string, created int64, ports int) object.Change {
	return service(name, func(s *corev1.Service) {
		s.Namespace, s.CreationTimestamp, s.Spec.Ports = namespace, metav1.Unix(created, 0), nil
		for i := range ports {
			s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Name: fmt.Sprint("p", i), Port: int32(i + 1)})
		}
	})
}

// filled returns an EndpointSlice for the ports of a wide Service.
func filled(service string, ports, endpoints int) object.Change {
	c := sliceOf(service, service)
	s := c.Object.(*discoveryv1.EndpointSlice)
	for i := range ports {
		s.Ports = append(s.Ports, discoveryv1.EndpointPort{Name: new(fmt.Sprint("p", i)), Port: new(int32(i + 1))})
	}
	for i := range endpoints {
		s.Endpoints = append(s.Endpoints, at(fmt.Sprintf("10.1.%d.%d", i/250, 1+i%250), ""))
	}
	return c
}

func TestServicesOverTheQuotaHaveNoRecord(t *testing.T) {
	j, held := New(Config{TrustDomain: "td", Quota: meshquota.Default}), map[string]bool{}
	for _, step := range []struct {
		name    string
		changes []object.Change
		want    []string
	}{
		{
			"the oldest Services fit, and other namespaces have their own quota",
			[]object.Change{wide("shop", "d", 4, 5000), wide("shop", "c", 3, 5000), wide("shop", "b", 2, 5000), wide("shop", "a", 1, 1), wide("web", "a", 9, 5000)},
			[]string{"shop/a", "shop/b", "web/a"},
		},
		{"a deletion admits the next", []object.Change{{Key: wide("shop", "b", 0, 0).Key}}, []string{"shop/a", "shop/c", "web/a"}},
		{"endpoints count for each port", []object.Change{filled("c", 5000, 1000)}, []string{"shop/a", "shop/d", "web/a"}},
	} {
		d := j.Apply(step.changes)
		for _, r := range d.Changed {
			held[r.Name.Name] = true
		}
		for _, n := range d.Removed {
			delete(held, n.Name)
		}
		if len(held) != len(step.want) || slices.ContainsFunc(step.want, func(name string) bool { return !held[name] }) {
			t.Errorf("%s: the records are %v, want %v", step.name, held, step.want)
		}
	}
}

// Kubernetes supports 5,000 Services in a namespace.
func TestDefaultQuotaFitsFiveThousandServices(t *testing.T) {
	var changes []object.Change
	for i := range 5000 {
		name := fmt.Sprint("service-", i)
		changes = append(changes, wide("shop", name, 1, 1), filled(name, 1, 4))
	}
	if d := New(Config{TrustDomain: "td", Quota: meshquota.Default}).Apply(changes); len(d.Changed) != 5000 {
		t.Errorf("%d Services have a record, want 5000", len(d.Changed))
	}
}
