package check

import (
	"context"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	endpointsv1 "k8s.io/api/discovery/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/routing/infra"
)

// probeField is an unknown MeshConfig field. The CRD preserves it, and only the webhook warns about it.
const probeField = "aetherctlCheck"

func (g *gatherer) gatherServices(ctx context.Context) {
	g.services = map[string]fact[*service]{}
	for _, name := range []string{discoveryService, g.webhookService(), registrarService} {
		s := get[corev1.Service](ctx, g, core("services"), g.namespace, name)
		if s.value == nil {
			g.services[name] = fact[*service]{err: s.err}
			continue
		}
		found := factOf(list[endpointsv1.EndpointSlice](ctx, g, endpointsv1.SchemeGroupVersion.WithResource("endpointslices"), g.namespace,
			remote.Selector{Labels: endpointsv1.LabelServiceName + "=" + name}))
		g.services[name] = factOf(&service{Service: *s.value, slices: found}, nil)
	}
	g.balancers = listWatched[corev1.Service](ctx, g, core("services"), remote.Selector{Labels: infra.ManagedByLabel + "=" + infra.FieldManager})
}

func (g *gatherer) gatherWebhook(ctx context.Context) {
	if !g.webhook {
		return
	}
	a := &g.admission
	a.configuration = get[admissionv1.ValidatingWebhookConfiguration](ctx, g, admissionv1.SchemeGroupVersion.WithResource("validatingwebhookconfigurations"), "", g.webhookConfiguration())
	if g.webhookSecret != "" {
		a.certificate = g.certificate(ctx, g.namespace, g.webhookSecret)
	}
	probe := `{"apiVersion":"` + configv1.GroupVersion().String() + `","kind":"MeshConfig","metadata":{"name":"default"},"spec":{"` + probeField + `":true}}`
	warnings, err := g.cluster.DryRunCreate(ctx, remote.Collection{Resource: configv1.GroupVersion().WithResource("meshconfigs"), Namespace: g.namespace}, []byte(probe))
	a.answered.value = slices.ContainsFunc(warnings, func(w string) bool {
		return strings.Contains(w, probeField) && !strings.HasPrefix(w, "unknown field") // the API server's own warning
	})
	if !a.answered.value {
		a.answered.err = orTimeout(ctx, err)
	}
}
