package load

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
)

// readIngressNginx adds the controllers of ingress-nginx. A failure is only reported, because the Ingresses can be
// analyzed without them.
func (in *Input) readIngressNginx(ctx context.Context) {
	in.Config.FetchConfigMap = in.configMapFetcher(ctx)
	mayHaveController := func(d analyze.Document) bool {
		return d.Key.Kind == object.Ingress || d.Key.Kind == object.IngressClass || d.Key.Kind == object.ConfigMap && strings.Contains(d.Key.Name, "nginx")
	}
	if !slices.ContainsFunc(in.Documents, mayHaveController) {
		return
	}
	in.readControllers(ctx, ingressnginx.Deployment, "deployments")
	in.readControllers(ctx, ingressnginx.DaemonSet, "daemonsets")
	if _, unlisted := in.Config.Unlisted[object.ConfigMap]; !unlisted {
		in.readLabeledConfigMaps(ctx)
	}
}

// workload has the fields that Deployments and DaemonSets share.
type workload struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Template corev1.PodTemplateSpec `json:"template"`
	} `json:"spec"`
}

// readControllers lists all workloads of a kind, because a controller can have any name and any labels.
func (in *Input) readControllers(ctx context.Context, kind object.Kind, resource string) {
	all := remote.Collection{Resource: schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: resource}}
	list, err := remote.Select[workload](ctx, in.cluster, all, remote.Selector{})
	if err != nil {
		in.Config.Unlisted[kind] = err.Error() + "; controllers of ingress-nginx and their flags may go unreported"
	}
	for _, w := range list {
		owner := object.Key{Kind: kind, Namespace: w.Metadata.Namespace, Name: w.Metadata.Name}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: owner.Namespace, Name: owner.Name, Labels: w.Spec.Template.Labels}, Spec: w.Spec.Template.Spec}
		if ingressnginx.IsController(owner, pod) {
			in.Documents = append(in.Documents, analyze.Document{Workload: &analyze.Workload{Owner: owner, Pod: pod}})
		}
	}
}

func configMaps(namespace string) remote.Collection {
	return remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("configmaps"), Namespace: namespace}
}

// readLabeledConfigMaps completes the ConfigMaps of the chart of ingress-nginx, of which the list has only the names.
func (in *Input) readLabeledConfigMaps(ctx context.Context) {
	list, err := remote.Select[corev1.ConfigMap](ctx, in.cluster, configMaps(metav1.NamespaceAll), remote.Selector{Labels: nginx.ConfigMapLabels})
	if err != nil {
		in.warn("cannot look for the ConfigMaps of ingress-nginx by their labels", err)
	}
	for i := range list {
		k := object.Key{Kind: object.ConfigMap, Namespace: list[i].Namespace, Name: list[i].Name}
		in.Documents = slices.DeleteFunc(in.Documents, func(d analyze.Document) bool { return d.Key == k })
		in.Documents = append(in.Documents, analyze.Document{Key: k, Object: &list[i]})
	}
}

// configMapFetcher returns a function that downloads each ConfigMap once.
func (in *Input) configMapFetcher(ctx context.Context) func(key.Name) (*corev1.ConfigMap, error) {
	fetched := map[key.Name]*corev1.ConfigMap{}
	return func(n key.Name) (*corev1.ConfigMap, error) {
		if o, has := fetched[n]; has {
			return o, nil
		}
		o, err := remote.Get[corev1.ConfigMap](ctx, in.cluster, configMaps(n.Namespace), n.Name)
		if err == nil {
			fetched[n] = o
		}
		return o, err
	}
}
