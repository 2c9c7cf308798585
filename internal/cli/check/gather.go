package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
)

// parallelRequests limits the concurrent requests of each query.
const parallelRequests = 8

const (
	ourLabel    = "app.kubernetes.io/name=aether"
	controllers = ourLabel + "," + componentLabel + "=" + controllerRole
)

// gatherer fills in the facts. Functions that run concurrently write different fields.
type gatherer struct {
	*facts
	cluster *remote.Installation
	cache   *remote.Installation
	connect func(remote.Pod, uint16) *inspect.Client
}

// gatherInstalled gathers the facts about an installation, in stages that depend on each other.
func (g *gatherer) gatherInstalled(ctx context.Context) error {
	if err := g.findController(ctx); err != nil {
		return fmt.Errorf("read the installation in %s: %w", g.cluster.Location(), err)
	}
	if !g.installed {
		concurrently(ctx, g.gatherCRDs, g.gatherReleases)
		return nil
	}
	concurrently(ctx, g.gatherCRDs, g.gatherNamespaces, g.gatherClasses, g.gatherWorkloads, g.gatherServices, g.gatherCA)
	concurrently(ctx, g.queryPods, g.queryRegistrars, g.reviewRelease, g.gatherBundles, g.gatherEvents, g.gatherWebhook, g.gatherCertificates, g.gatherManagedPods, g.gatherLoads)
	return nil
}

// findController reads the settings from the controller's Deployment. It falls back to the newest pod
// for users who may only list pods.
func (g *gatherer) findController(ctx context.Context) error {
	pods, err := list[corev1.Pod](ctx, g, core("pods"), g.namespace, remote.Selector{Labels: controllers})
	if err != nil {
		return err
	}
	g.controllers = livePods(pods)
	d := get[appsv1.Deployment](ctx, g, apps("deployments"), g.namespace, controllerDeployment)
	switch {
	case d.value != nil:
		g.settings, g.installed = settingsOf(g.namespace, &d.value.Spec.Template.Spec), true
		chart := d.value.Labels["helm.sh/chart"]
		g.withoutIngress = strings.HasPrefix(chart, "aether-0.1.") || strings.HasPrefix(chart, "aether-0.2.")
	case d.err != nil && len(pods) > 0:
		newest := slices.MaxFunc(pods, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
		g.settings, g.installed = settingsOf(g.namespace, &newest.Spec), true
		g.withoutIngress = true // pods do not have the chart's version
	case d.err != nil:
		return fmt.Errorf("found no controller pods, and %w", d.err)
	}
	return nil
}

func (g *gatherer) gatherReleases(ctx context.Context) {
	all, err := list[appsv1.Deployment](ctx, g, apps("deployments"), metav1.NamespaceAll, remote.Selector{Labels: controllers})
	g.releases.err = err
	for _, d := range all {
		g.releases.value = append(g.releases.value, settingsOf(d.Namespace, &d.Spec.Template.Spec))
	}
}

// gatherCRDs reads the CRDs by name, because a list of all CRDs can be very large.
func (g *gatherer) gatherCRDs(ctx context.Context) {
	kinds := customKinds()
	found := each(kinds, func(d object.Descriptor) fact[*apiextensionsv1.CustomResourceDefinition] {
		return get[apiextensionsv1.CustomResourceDefinition](ctx, g, apiextensionsv1.SchemeGroupVersion.WithResource("customresourcedefinitions"), "", crdName(d))
	})
	g.crds.value = map[string]*apiextensionsv1.CustomResourceDefinition{}
	for n, crd := range found {
		g.crds.value[crdName(kinds[n])], g.crds.err = crd.value, cmp.Or(g.crds.err, crd.err)
	}
}

func (g *gatherer) gatherNamespaces(ctx context.Context) {
	g.namespaces = factOf(list[corev1.Namespace](ctx, g, core("namespaces"), "", remote.Selector{}))
}

func (g *gatherer) gatherClasses(ctx context.Context) {
	g.classes = factOf(list[gatewayv1.GatewayClass](ctx, g, object.GatewayResource("gatewayclasses"), "", remote.Selector{}))
}

func core(resource string) schema.GroupVersionResource {
	return corev1.SchemeGroupVersion.WithResource(resource)
}

func apps(resource string) schema.GroupVersionResource {
	return appsv1.SchemeGroupVersion.WithResource(resource)
}

func get[T any](ctx context.Context, g *gatherer, r schema.GroupVersionResource, namespace, name string) fact[*T] {
	out, err := remote.Get[T](ctx, g.cluster, remote.Collection{Resource: r, Namespace: namespace}, name)
	return factOf(out, orTimeout(ctx, err))
}

func list[T any](ctx context.Context, g *gatherer, r schema.GroupVersionResource, namespace string, s remote.Selector) ([]T, error) {
	out, err := remote.Select[T](ctx, g.cluster, remote.Collection{Resource: r, Namespace: namespace}, s)
	return out, orTimeout(ctx, err)
}

// listWatched lists the objects of all watched namespaces. A user who may not list them cluster-wide
// gets those of the release namespace, together with the error.
func listWatched[T any](ctx context.Context, g *gatherer, r schema.GroupVersionResource, s remote.Selector) fact[[]T] {
	in := func(namespace string) fact[[]T] { return factOf(list[T](ctx, g, r, namespace, s)) }
	if g.watched != nil {
		return concat(each(g.watched, in)...)
	}
	all := in(metav1.NamespaceAll)
	if _, forbidden := errors.AsType[*remote.PermissionError](all.err); forbidden {
		all.value = in(g.namespace).value
	}
	return all
}

// concat joins lists and keeps the first error.
func concat[T any](parts ...fact[[]T]) (out fact[[]T]) {
	for _, p := range parts {
		out.value, out.err = append(out.value, p.value...), cmp.Or(out.err, p.err)
	}
	return out
}

// orTimeout replaces an error by the cause of the cancellation, if ctx is done.
func orTimeout(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	return cmp.Or(context.Cause(ctx), err)
}

func concurrently(ctx context.Context, steps ...func(context.Context)) {
	var all sync.WaitGroup
	for _, step := range steps {
		all.Go(func() { step(ctx) })
	}
	all.Wait()
}

// each maps the items through f, with at most parallelRequests calls at a time.
func each[In, Out any](items []In, f func(In) Out) []Out {
	return parallel.Map(items, parallelRequests, f)
}
