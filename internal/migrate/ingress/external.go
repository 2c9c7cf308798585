package ingress

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
)

// noteExternalNames names the Ingresses of a controller that need allowExternalNames, whether or not they are selected.
// It reports whether the printed GatewayParameters must have that setting for them.
func (m *migration) noteExternalNames(x *class) bool {
	var names []string
	for _, k := range key.Sorted(m.expansions, object.Key.Compare) {
		if m.plan.classOf(m.objects[k].(*networkingv1.Ingress)) == x && m.needsExternalNames(k) {
			names = append(names, key.NameOf(k).String())
		}
	}
	if len(names) == 0 {
		return false
	}
	x.Note(migrate.Warning, "", "the GatewayParameters of Gateway %s need backends.allowExternalNames, or these Ingresses answer 503 or lose their mirror or error pages: %s",
		x.gateway, abridge.Names(names, maxNamed))
	if !x.controller.AllowsExternalNames() {
		x.Note(migrate.Warning, "", "backends.allowExternalNames also allows the Services that --disable-svc-external-name rejects; set it only if you accept that")
		return false
	}
	return true
}

// needsExternalNames also reads the status of an Ingress, because its rules lack a mirror that the Gateway rejects.
func (m *migration) needsExternalNames(k object.Key) bool {
	uses := func(s route.ExpandedSite) bool { return slices.ContainsFunc(s.Rules, m.usesExternalName) }
	rejected := func(c report.Cause) bool {
		return c.Reason == report.ReasonBehaviorDiffers && c.Fault == condition.ExternalNamesDenied
	}
	return slices.ContainsFunc(m.expansions[k].Sites, uses) || slices.ContainsFunc(m.view.Status(k).Causes, rejected)
}

// usesExternalName reports whether a rule connects to an ExternalName Service, or to a host without a Service.
func (m *migration) usesExternalName(r expansion.Rule) bool {
	var services []key.Name
	for _, b := range r.Backends {
		services = append(services, b.Service)
	}
	if mirror := r.Upstream.Mirror; mirror != nil {
		services = append(services, mirror.Service)
	}
	if check := deref(r.Auth).External; check != nil {
		services = append(services, key.Resolve(r.Owner.Namespace, check.BackendRef.Namespace, check.BackendRef.Name))
	}
	for _, page := range deref(r.Traffic).ErrorPages {
		if ref := page.BackendRef; ref != nil {
			services = append(services, key.Resolve(r.Owner.Namespace, ref.Namespace, ref.Name))
		}
	}
	return slices.ContainsFunc(services, func(n key.Name) bool {
		s, _ := m.objects[n.Object(object.Service)].(*corev1.Service)
		return n.Name == "" || deref(s).Spec.Type == corev1.ServiceTypeExternalName
	})
}
