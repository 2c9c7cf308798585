package check

import (
	"cmp"
	"context"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
)

// gatherPre gathers the facts about a cluster before installation.
func (g *gatherer) gatherPre(ctx context.Context) error {
	concurrently(ctx, g.gatherCRDs, g.gatherNamespaces, g.gatherClasses, g.gatherReleases, g.gatherLeftovers, g.gatherNodes)
	g.reviewInstaller(ctx)
	return nil
}

func (g *gatherer) gatherNodes(ctx context.Context) {
	if g.mesh {
		g.nodes = factOf(list[corev1.Node](ctx, g, core("nodes"), "", remote.Selector{}))
	}
}

// gatherLeftovers looks for objects that outlive a deleted release namespace or an interrupted uninstall.
func (g *gatherer) gatherLeftovers(ctx context.Context) {
	role := controllerDeployment + ":" + g.namespace
	for _, o := range []struct {
		kind            string
		resource        schema.GroupVersionResource
		namespace, name string
	}{
		{"ClusterRole", rbacv1.SchemeGroupVersion.WithResource("clusterroles"), "", role},
		{"ClusterRoleBinding", rbacv1.SchemeGroupVersion.WithResource("clusterrolebindings"), "", role},
		{"ValidatingWebhookConfiguration", admissionv1.SchemeGroupVersion.WithResource("validatingwebhookconfigurations"), "", g.webhookConfiguration()},
		{"ConfigMap", core("configmaps"), g.namespace, mesh.RemovalConfigMap},
	} {
		found := get[metav1.PartialObjectMetadata](ctx, g, o.resource, o.namespace, o.name)
		if g.leftovers.err = cmp.Or(g.leftovers.err, found.err); found.value != nil {
			g.leftovers.value = append(g.leftovers.value, leftover{o.kind, found.value.ObjectMeta})
		}
	}
}
