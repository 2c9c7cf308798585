package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/mesh"
)

// Settings are the Helm values that the release's pods were started with. They are read from the pod
// specs, so they need neither port forwarding nor a working controller.
type Settings struct {
	MeshEnabled bool
	MeshDomain  string             // empty if no registrar pod exists
	TrustDomain string             // the trust domain in the SPIFFE IDs of meshed pods
	MeshHTTP    mesh.HTTPMode      // the mode of namespaces without the label
	MeshAccess  mesh.DefaultAccess // the default of namespaces without the label
	Watched     []string           // empty means all namespaces

	ExcludedRuntimeClasses []string // the RuntimeClasses whose pods stay outside the mesh

	SharedOnly       bool // dedicatedGateways.enabled is false
	NoPlaintextPorts bool // mesh.allowPlaintextPorts is false
	// LimitStore is the address of the store for shared rate limits, if there is one.
	LimitStore string
	// The per-namespace quotas, as flag values. Empty means the default.
	SharedMemory, SharedListeners, SharedCertificates, MeshMemory string
}

// Namespace returns the release namespace.
func (i *Installation) Namespace() string { return i.c.Namespace }

// Settings returns the settings of the newest pods. The error wraps ErrNoController if there is no
// controller pod.
func (i *Installation) Settings(ctx context.Context) (Settings, error) {
	controller, err := i.newestContainer(ctx, controllers)
	if err != nil {
		return Settings{}, err
	}
	if controller == nil {
		return Settings{}, fmt.Errorf("%w: found no controller pods in %s; check --release-namespace and --context", ErrNoController, i.Location())
	}
	s := Settings{MeshEnabled: FlagValue(controller, "--mesh-enabled") == "true", TrustDomain: "cluster.local"}
	for _, e := range controller.Env {
		if e.Name == "COXSWAIN_DISCOVERY_TRUST_DOMAIN" {
			s.TrustDomain = cmp.Or(e.Value, s.TrustDomain)
		}
	}
	s.TrustDomain = cmp.Or(FlagValue(controller, "--spire-trust-domain"), s.TrustDomain)
	if watched := FlagValue(controller, "--watch-namespaces"); watched != "" {
		s.Watched = strings.Split(watched, ",")
	}
	if classes := FlagValue(controller, "--mesh-excluded-runtime-classes"); classes != "" {
		s.ExcludedRuntimeClasses = strings.Split(classes, ",")
	}
	s.SharedOnly = FlagValue(controller, "--dedicated-gateways") == "false"
	s.NoPlaintextPorts = FlagValue(controller, "--mesh-forbid-plaintext-ports") == "true"
	s.LimitStore = FlagValue(controller, "--rate-limit-store")
	s.SharedMemory = FlagValue(controller, "--shared-proxy-memory")
	s.SharedListeners = FlagValue(controller, "--shared-proxy-listeners")
	s.SharedCertificates = FlagValue(controller, "--shared-proxy-certificates")
	s.MeshAccess = cmp.Or(mesh.DefaultAccess(FlagValue(controller, "--mesh-default-access")), mesh.DefaultAllow)
	s.MeshHTTP = cmp.Or(mesh.HTTPMode(FlagValue(controller, "--mesh-http")), mesh.HTTPDeclared)
	s.MeshMemory = FlagValue(controller, "--mesh-memory")
	if !s.MeshEnabled {
		return s, nil
	}
	registrar, err := i.newestContainer(ctx, registrars)
	if registrar != nil {
		s.MeshDomain = FlagValue(registrar, "--mesh-domain")
	}
	return s, err
}

// newestContainer returns the first container of the newest pod of a component, or nil.
func (i *Installation) newestContainer(ctx context.Context, selector string) (*corev1.Container, error) {
	list, err := i.core.Pods(i.c.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, i.Explain(err, "list", "pods", i.c.Namespace)
	}
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return len(p.Spec.Containers) == 0 })
	if len(pods) == 0 {
		return nil, nil
	}
	newest := slices.MaxFunc(pods, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return &newest.Spec.Containers[0], nil
}

// FlagValue returns the value of an argument in the chart's form, --name=value. A bare --name is "true".
func FlagValue(c *corev1.Container, name string) string {
	for _, arg := range slices.Backward(c.Args) {
		if arg == name {
			return "true"
		}
		if value, found := strings.CutPrefix(arg, name+"="); found {
			return value
		}
	}
	return ""
}

// Agents lists the mesh agent pods.
func (i *Installation) Agents(ctx context.Context) ([]Pod, error) {
	return i.pods(ctx, i.c.Namespace, agents)
}

// Registrars lists the mesh registrar pods.
func (i *Installation) Registrars(ctx context.Context) ([]Pod, error) {
	return i.pods(ctx, i.c.Namespace, registrars)
}

// RemovingMesh reports whether "aetherctl mesh remove" has started and not finished.
func (i *Installation) RemovingMesh(ctx context.Context) (bool, error) {
	err := i.core.RESTClient().Get().Namespace(i.c.Namespace).Resource("configmaps").Name(mesh.RemovalConfigMap).
		SetHeader("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1").Do(ctx).Error()
	if err != nil && !apierrors.IsNotFound(err) {
		return false, i.Explain(err, "get", "configmaps", i.c.Namespace)
	}
	return err == nil, nil
}

// VisitPods calls visit for each pod of a namespace, or of all namespaces if it is "", in API order.
func (i *Installation) VisitPods(ctx context.Context, namespace string, visit func(*corev1.Pod)) error {
	for options := (metav1.ListOptions{Limit: pageSize}); ; {
		page, err := i.core.Pods(namespace).List(ctx, options)
		if apierrors.IsForbidden(err) && namespace == metav1.NamespaceAll {
			return fmt.Errorf("you need permission to list pods in all namespaces; select one with -n: %w", err)
		}
		if err != nil {
			return i.Explain(err, "list", "pods", namespace)
		}
		for n := range page.Items {
			visit(&page.Items[n])
		}
		if options.Continue = page.Continue; options.Continue == "" {
			return nil
		}
	}
}

// Services returns the Services of a namespace, or of all namespaces if it is "", in API order. A missing
// permission is a [*PermissionError].
func (i *Installation) Services(ctx context.Context, namespace string) ([]corev1.Service, error) {
	return Select[corev1.Service](ctx, i, Collection{Resource: corev1.SchemeGroupVersion.WithResource("services"), Namespace: namespace}, Selector{})
}

// NamespaceLabels returns the labels of a namespace, or of all namespaces if it is "", by name.
func (i *Installation) NamespaceLabels(ctx context.Context, namespace string) (map[string]map[string]string, error) {
	if namespace != metav1.NamespaceAll {
		one, err := i.core.Namespaces().Get(ctx, namespace, metav1.GetOptions{})
		if err != nil {
			return nil, i.Explain(err, "get", "namespaces", namespace)
		}
		return map[string]map[string]string{namespace: one.Labels}, nil
	}
	list, err := i.core.Namespaces().List(ctx, metav1.ListOptions{})
	if apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("you need permission to list namespaces: %w", err)
	}
	if err != nil {
		return nil, i.Explain(err, "list", "namespaces", namespace)
	}
	out := make(map[string]map[string]string, len(list.Items))
	for _, n := range list.Items {
		out[n.Name] = n.Labels
	}
	return out, nil
}
