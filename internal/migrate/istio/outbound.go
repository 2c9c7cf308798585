package istio

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// Istio can check a call in the caller's proxy. Within the cluster, Aether checks calls only at their destination.

// podsOf returns the input's pods that have an identity.
func (c *converter) podsOf(id identity) []*corev1.Pod {
	return slice.Where(c.pods[id.Namespace], func(p *corev1.Pod) bool { return mesh.ServiceAccount(p) == id.Name })
}

// usesSidecar reports whether a Sidecar may apply to a pod with an identity.
func (c *converter) usesSidecar(id identity, s sidecar, all []sidecar) bool {
	if len(s.labels) > 0 {
		return c.mayHave(s.scope, id)
	}
	pods := c.podsOf(id)
	unselected := func(p *corev1.Pod) bool {
		return !slices.ContainsFunc(all, func(o sidecar) bool { return len(o.labels) > 0 && slices.Contains(o.pods, p) })
	}
	return c.defaultSidecar(all, id.Namespace).Subject == s.Subject && (len(pods) == 0 || slices.ContainsFunc(pods, unselected))
}

// mayHave reports whether a pod of a scope may have an identity.
func (c *converter) mayHave(s scope, id identity) bool {
	selected := func(p *corev1.Pod) bool { return selects(s.labels, p.Labels) }
	return s.namespace == id.Namespace && (len(s.labels) == 0 || len(s.pods) == 0 || slices.ContainsFunc(c.podsOf(id), selected))
}

// imports reports whether the Sidecar of a caller lists a Service. The name * stands for any Service of a namespace.
func (s sidecar) imports(caller identity, service key.Name) bool {
	return slices.ContainsFunc(s.hosts, func(text string) bool {
		namespace, pattern := splitHost(text, caller.Namespace)
		_, overlap := hostname.Intersect(pattern, hostOf(service))
		return overlap && (namespace == "*" || namespace == service.Namespace)
	})
}

// denyUnlistedServices makes the pods of other Services than those in a Sidecar's hosts deny its callers.
func (c *converter) denyUnlistedServices(s sidecar, all []sidecar) {
	s.Unsupported("spec.egress", "an EgressPolicy does not restrict calls within the cluster, so AccessPolicies at the unlisted Services deny the callers' ServiceAccounts; "+
		"they also refuse plaintext, and cover only the input's destinations in the mesh")
	for _, namespace := range c.namespaces {
		anyService := key.Name{Namespace: namespace, Name: hostname.Any}
		c.denyCallers(s.Subject, scope{namespace: namespace}, nil, func(id identity) bool { return !s.imports(id, anyService) && c.usesSidecar(id, s, all) })
		for _, service := range c.services[namespace] {
			c.denyService(s.Subject, service, func(id identity) bool {
				return s.imports(id, anyService) && !s.imports(id, nameOf(service)) && c.usesSidecar(id, s, all)
			})
		}
	}
}

// denyUnexportedServices makes the pods of a Service deny the callers that cannot see it under REGISTRY_ONLY.
func (c *converter) denyUnexportedServices(all []sidecar) {
	const annotation = "networking.istio.io/exportTo"
	for _, service := range migrate.All[*corev1.Service](c.Conversion) {
		visible := exportTo(strings.Fields(strings.ReplaceAll(service.Annotations[annotation], ",", " "))).or(c.settings.DefaultServiceExportTo)
		if visible.includes(service.Namespace, "") || !slices.Contains(c.namespaces, service.Namespace) {
			continue
		}
		blocked := func(id identity) bool {
			blocks := func(s sidecar) bool { return s.registryOnly && c.usesSidecar(id, s, all) }
			return !visible.includes(service.Namespace, id.Namespace) && (blocks(c.defaultSidecar(all, id.Namespace)) || slices.ContainsFunc(all, blocks))
		}
		s := c.Native(nameOf(service).Object(object.Service))
		if slices.ContainsFunc(c.identities, blocked) {
			s.Unsupported(annotation, "Aether hides no Services, so an AccessPolicy at its pods denies the callers that REGISTRY_ONLY blocks, and refuses plaintext")
			c.denyService(s, service, blocked)
		} else {
			widens(s, annotation, "calls from the namespaces that do not see the Service get an identity, %s", gainsIdentity)
		}
	}
}

func (c *converter) denyService(s *migrate.Subject, service *corev1.Service, denies func(identity) bool) {
	if len(service.Spec.Selector) == 0 {
		return
	}
	behind, ports := c.scope(service.Namespace, service.Spec.Selector), portSet{}
	if len(behind.pods) > 0 { // Otherwise a named port is unknown, so all ports are denied.
		ports.add(service, behind.pods)
	}
	c.denyCallers(s, behind, ports.numbers(), denies)
}

// denyCallers adds a policy that stays even if its subject is closed. Gateways have no sidecar, and are never denied.
func (c *converter) denyCallers(s *migrate.Subject, to scope, ports []int32, denies func(identity) bool) {
	o := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{PodSelector: to.selector()}}
	callers := c.callerRules(func(id identity) bool {
		return denies(id) && !slices.ContainsFunc(c.gateways, func(g *gateway) bool { return g.identity() == id })
	})
	for _, r := range callers {
		for _, some := range chunks(ports, maxPorts) {
			o.Spec.Rules = append(o.Spec.Rules, configv1.AccessPolicyRule{Action: configv1.AccessDeny, From: r.From, NotFrom: r.NotFrom, Ports: some})
		}
	}
	if len(callers) > 0 {
		s.Add(object.AccessPolicy, key.Name{Namespace: to.namespace, Name: s.Key.Namespace + "-" + s.Key.Name}, o)
		s.Fallback(o.DeepCopy())
	}
}

// outboundFilter is an EnvoyFilter that may check the calls that its pods make.
type outboundFilter struct {
	*migrate.Subject
	selector labels.Set
}

func (c *converter) scopesOf(f outboundFilter) (list []scope) {
	for _, namespace := range c.namespaces {
		if f.Key.Namespace == namespace || f.Key.Namespace == c.Istio.RootNamespace {
			list = append(list, c.scope(namespace, f.selector))
		}
	}
	return list
}

// denyFilteredCallers denies all calls by the pods of outbound filters, and returns those pods.
func (c *converter) denyFilteredCallers() (all []scope) {
	for _, f := range c.outboundFilters {
		callers := c.scopesOf(f)
		for _, s := range callers {
			f.Fallback(migrate.DenyEgress(s.namespace, s.selector()))
		}
		for _, namespace := range c.namespaces {
			c.denyCallers(f.Subject, scope{namespace: namespace}, nil, func(id identity) bool {
				return slices.ContainsFunc(callers, func(s scope) bool { return c.mayHave(s, id) })
			})
		}
		all = append(all, callers...)
	}
	return all
}

// egressGuard is an object that is not converted for the calls to some ServiceEntries, such as the route to an egress
// gateway.
type egressGuard struct {
	key     object.Key
	applies func(serviceEntry) bool
}

func (c *converter) guardHost(s *migrate.Subject, host string) {
	c.egressGuards = append(c.egressGuards, egressGuard{s.Key, func(e serviceEntry) bool { return len(intersectHosts(e.Hosts, host)) > 0 }})
}
