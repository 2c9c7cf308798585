package meshroute

import (
	"fmt"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Reasons of Accepted=False for a Service parent that the Gateway API does not define.
const (
	// ReasonNoClusterIP means that the parent is headless or of type ExternalName.
	ReasonNoClusterIP gatewayv1.RouteConditionReason = "NoClusterIP"
	// ReasonPortNotHTTP means that the parentRef selects only ports that the mesh handles as TCP.
	ReasonPortNotHTTP gatewayv1.RouteConditionReason = "PortNotHTTP"
	// ReasonNamespaceNotManaged means that the callers of a consumer route are not in the mesh.
	ReasonNamespaceNotManaged gatewayv1.RouteConditionReason = "NamespaceNotManaged"
	// ReasonServiceNotMeshed means that the mesh does not capture the parent of a consumer route.
	ReasonServiceNotMeshed gatewayv1.RouteConditionReason = "ServiceNotMeshed"
)

// Attachment is the result of resolving a parentRef to a Service.
type Attachment struct {
	Rejected  condition.Problem
	Ports     []key.Service // the selected ports; empty if the parentRef is rejected
	Addresses int           // the number of cluster IPs; each port has one route scope for each
}

// Attach returns the ports of a Service that a parentRef of a route in the given namespace selects.
//
// A routed port is captured as HTTP for every caller. A consumer route must not affect callers in other
// namespaces, so it attaches only to ports that are captured as HTTP without it.
func (x *Services) Attach(c *incremental.Node, namespace string, parent key.Name, ref *gatewayv1.ParentReference) Attachment {
	s, consumer := x.service.Get(c, parent), namespace != parent.Namespace
	problem := s.checkParent(parent)
	if problem.IsZero() && consumer {
		problem = x.checkConsumer(c, namespace, parent, s)
	}
	if !problem.IsZero() {
		return Attachment{Rejected: problem}
	}
	out, selected := Attachment{Addresses: len(s.ClusterIPs)}, false
	name := string(ptr.Deref(ref.SectionName, ""))
	for _, p := range s.Ports {
		if name != "" && name != p.Name || ref.Port != nil && uint32(*ref.Port) != p.Number {
			continue
		}
		selected = true
		if p.HTTP || ref.Port != nil && !consumer {
			out.Ports = append(out.Ports, key.Service{Service: parent, Port: p.Number})
		}
	}
	switch {
	case !selected:
		out.Rejected = condition.Problemf(gatewayv1.RouteReasonNoMatchingParent, "Service %s has no TCP port%s; select one of its TCP ports with port or sectionName", parent, describePort(ref))
	case len(out.Ports) == 0:
		fix := "set appProtocol: http on the Service port, or start its name with http or grpc"
		if !consumer {
			fix += ", or set port in the parentRef"
		}
		out.Rejected = condition.Problemf(ReasonPortNotHTTP, "Service %s has no port%s that declares HTTP; %s", parent, describePort(ref), fix)
	}
	return out
}

func (s service) checkParent(n key.Name) condition.Problem {
	const fix = "the mesh routes requests by cluster IP, so attach the route to a Service that has one"
	switch {
	case !s.Exists:
		return condition.Problemf(gatewayv1.RouteReasonNoMatchingParent, "Service %s does not exist; create it, or correct the name and namespace in the parentRef", n)
	case s.ExternalName:
		return condition.Problemf(ReasonNoClusterIP, "Service %s is of type ExternalName; %s", n, fix)
	case len(s.ClusterIPs) == 0:
		return condition.Problemf(ReasonNoClusterIP, "Service %s is headless; %s", n, fix)
	}
	return condition.Problem{}
}

func (x *Services) checkConsumer(c *incremental.Node, namespace string, parent key.Name, s service) condition.Problem {
	const move = "move the route to namespace %s to apply it to all callers"
	switch {
	case !x.managed(c, namespace):
		return condition.Problemf(ReasonNamespaceNotManaged, "the route applies only to callers in namespace %s, which is not in the mesh; label that namespace %s=true, or "+move,
			namespace, mesh.ManagedLabel, parent.Namespace).With(condition.OutsideMesh)
	case !x.managed(c, parent.Namespace):
		return condition.Problemf(ReasonServiceNotMeshed, "Service %s is in a namespace that is not in the mesh, so only routes in that namespace can attach to it; label that namespace %s=true, or "+move,
			parent, mesh.ManagedLabel, parent.Namespace)
	case !s.Selector:
		return condition.Problemf(ReasonServiceNotMeshed, "Service %s has no selector, so only routes in its namespace can attach to it; "+move, parent, parent.Namespace)
	}
	return condition.Problem{}
}

// describePort returns the words that follow "port" to describe the port that a parentRef selects.
func describePort(ref *gatewayv1.ParentReference) string {
	var b strings.Builder
	if ref.Port != nil {
		fmt.Fprintf(&b, " %d", *ref.Port)
	}
	if name := ptr.Deref(ref.SectionName, ""); name != "" {
		fmt.Fprintf(&b, " named %s", name)
	}
	return b.String()
}
