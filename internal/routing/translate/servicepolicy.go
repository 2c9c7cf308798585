package translate

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/store"
)

// balancedService returns a Service whose endpoints the mesh selects, or the reason why it does not.
func (tr *translator) balancedService(c *incremental.Node, n key.Name) (s *corev1.Service, why condition.Problem) {
	invalid := func(message string) condition.Problem {
		return condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s", message)
	}
	s, exists := store.Get[*corev1.Service](tr.entries, c, n.Object(object.Service))
	switch {
	case !exists:
		return nil, invalid("the Service is missing or invalid")
	case !tr.config.Mesh:
		return nil, invalid("the mesh is not enabled; for the requests of a Gateway, target their route")
	case !tr.namespaces.Managed(c, n.Namespace):
		return nil, invalid("its namespace is not in the mesh; add the label " + mesh.ManagedLabel + "=true, or target the route of a Gateway").With(condition.OutsideMesh)
	case s.Spec.ClusterIP == corev1.ClusterIPNone || s.Spec.Type == corev1.ServiceTypeExternalName || len(s.Spec.Selector) == 0:
		return nil, invalid("the Service needs a cluster IP and a selector")
	}
	if over := tr.meshServices.OverQuota(c, n); over != "" {
		return nil, invalid(over)
	}
	return s, condition.Problem{}
}

func (tr *translator) locateService(c *incremental.Node, t policy.Target) (out routepolicy.Location) {
	s, why := tr.balancedService(c, key.NameOf(t.Object))
	if !why.IsZero() {
		out.Problem = condition.Problemf(why.Reason, "the policy cannot apply to %s: %s", t, why.Message).With(why.Fault)
		return out
	}
	ports := slices.DeleteFunc(slices.Clone(s.Spec.Ports), func(p corev1.ServicePort) bool {
		return !mesh.IsTCP(&p) || t.Section != "" && p.Name != t.Section
	})
	switch {
	case len(ports) == 0 && t.Section != "":
		out.Problem = missingSection(t, "TCP port")
	case len(ports) == 0:
		out.Problem = condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s has no TCP port, and the mesh carries only TCP", t)
	}
	for i := range ports {
		if !tr.workloads.Carriage(c, s, &ports[i]).IsHTTP() {
			out.TCPPorts = append(out.TCPPorts, strconv.Itoa(int(ports[i].Port)))
		}
	}
	return out
}

// portPolicies returns the policies of a Service by port.
func (tr *translator) portPolicies(c *incremental.Node, n key.Name) map[uint32]object.Key {
	s, why := tr.balancedService(c, n)
	if !why.IsZero() {
		return nil
	}
	policies := map[uint32]object.Key{}
	for i := range s.Spec.Ports {
		port := &s.Spec.Ports[i]
		k := tr.routePolicies.Direct(c, policy.Target{Object: n.Object(object.Service), Section: port.Name}, key.Name{}).Policy
		if mesh.IsTCP(port) && k != (object.Key{}) {
			policies[uint32(port.Port)] = k
		}
	}
	return policies
}

// publishPortPolicies sends the settings of a Service's policies to the agents, which build its clusters.
func (tr *translator) publishPortPolicies(c *incremental.Node, n key.Name) none {
	for port, k := range tr.portPolicies(c, n) {
		record, err := resource.New(mesh.HTTPCluster(n.Namespace, n.Name, port), tr.routePolicies.PortPolicy(c, k), k)
		if err == nil { // The strings of a valid policy can be encoded.
			tr.putOne(c, scope.Mesh(), record)
		}
	}
	return none{}
}
