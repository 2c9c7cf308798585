package translate

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/store"
)

// publishPolicyResource publishes a cluster or secret of a policy in a scope where a route uses it.
func (tr *translator) publishPolicyResource(c *incremental.Node, k key.Scoped[resource.Name]) none {
	users := tr.routes.PolicyResources.All(c, k)
	switch {
	case len(users) == 0:
	case k.Of.Name == traffic.LimitStoreName:
		tr.put(c, k.Scope, tr.limitStore(c, k.Scope))
	default:
		tr.put(c, k.Scope, users[key.Sorted(users, object.Key.Compare)[0]])
	}
	return none{}
}

func (tr *translator) proxyProtocol(c *incremental.Node, gw key.Name) envoy.ProxyProtocol {
	return tr.settings.Get(c, gw).Clients.ProxyProtocol
}

func (tr *translator) gatewayLimits(c *incremental.Node, gw key.Name) routepolicy.GatewayLimits {
	s := tr.settings.Get(c, gw)
	return routepolicy.GatewayLimits{
		BodyBuffer: s.RetryBuffer, Identity: s.Clients.HTTP.IdentityHeaders(), StreamedProcessing: s.Backends.StreamedProcessing,
	}
}

// reportRoutePolicies publishes the status of the policies for routes and Gateways.
func (tr *translator) reportRoutePolicies() {
	location := incremental.NewCollection(&tr.graph, tr.locate) // shields the status from other changes to a target
	for _, kind := range tr.config.RoutePolicyKinds {
		tr.reportPolicies(kind.Kind, func(c *incremental.Node, o object.Object) policy.Result {
			k := object.Key{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}
			return tr.routePolicies.Evaluate(c, k, o, location.Get)
		})
	}
}

// locate finds the Gateways of a policy's target.
func (tr *translator) locate(c *incremental.Node, t policy.Target) routepolicy.Location {
	if _, _, exists := store.Lookup[object.Object](tr.entries, c, t.Object); !exists {
		return routepolicy.Location{Problem: condition.Problemf(gatewayv1.PolicyReasonTargetNotFound, "%s does not exist", policy.Target{Object: t.Object})}
	}
	if t.Object.Kind == object.Gateway || t.Object.Kind == object.ListenerSet {
		return tr.locateListener(c, t)
	}
	if t.Object.Kind == object.Service {
		return tr.locateService(c, t)
	}
	found, _ := tr.routes.PolicyTarget(c, t.Object)
	out := routepolicy.Location{Gateways: found.Gateways}
	out.InMesh = routepolicy.ServiceRoute{Parents: found.Services, Retries: slices.Contains(found.Retrying, t.Section)}
	if found.MeshOnly {
		out.InMesh.MeshOnly = condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s is attached only to Services, and the policy applies only on Gateways", policy.Target{Object: t.Object})
	}
	if t.Section == "" || slices.Contains(found.Rules, t.Section) {
		return out
	}
	missing := missingSection(t, "rule")
	out.InMesh.Missing = missing
	if len(found.Gateways) > 0 {
		out.Problem = missing
	}
	return out
}

func (tr *translator) locateListener(c *incremental.Node, t policy.Target) routepolicy.Location {
	parent := tr.routeParent.Get(c, key.Parent{Kind: t.Object.Kind, Name: key.NameOf(t.Object)})
	if !parent.Managed {
		return routepolicy.Location{}
	}
	out := routepolicy.Location{Gateways: []key.Name{parent.Gateway}}
	switch i := slices.IndexFunc(parent.Sections, func(s gateway.Section) bool { return s.Name == t.Section }); {
	case t.Section == "":
		sections := parent.Sections
		if t.Object.Kind == object.Gateway { // the policy also applies to its ListenerSets
			sections = tr.gateway.Get(c, parent.Gateway).Sections
		}
		for _, s := range sections {
			if s.Layer4() && s.Accepted() {
				out.Layer4 = append(out.Layer4, s.ID())
			}
		}
	case i < 0:
		out.Problem = missingSection(t, "listener")
	case parent.Sections[i].Layer4():
		out.Problem = condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s has protocol %s, and the policy applies only to HTTP and HTTPS", t, parent.Sections[i].Protocol)
	}
	return out
}

func missingSection(t policy.Target, section string) condition.Problem {
	return condition.Problemf(gatewayv1.PolicyReasonTargetNotFound, "%s has no %s named %s", policy.Target{Object: t.Object}, section, t.Section)
}
