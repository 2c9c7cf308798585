package nginx

import (
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// UnknownHosts returns the expander for the default backend of a class. It is that of an Ingress without a host or
// paths, so the class's default annotations and snippet apply.
func UnknownHosts(class *expansion.Class, env expansion.Env) expansion.Expander {
	in := Read(&networkingv1.Ingress{
		// No real Ingress has an underscore in its name, so none shares the inline policies.
		ObjectMeta: metav1.ObjectMeta{Namespace: class.Parameters.Namespace, Name: class.Parameters.Name + "_default"},
		Spec:       networkingv1.IngressSpec{Rules: []networkingv1.IngressRule{{}}},
	}, class, condition.Problem{})
	members := []*Ingress{in}
	server := Merge(hostname.Any, members)
	return NewExpander(in, env, Servers{
		Server:    func(string) *Server { return server },
		Locations: func(host string) Locations { return AllLocations(host, server, members) },
	})
}
