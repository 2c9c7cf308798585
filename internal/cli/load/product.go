package load

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// readProducts adds the objects and settings of other gateways and meshes. A cluster that has such objects or
// Ingresses need not have Aether's CRDs, or those of the Gateway API.
func (in *Input) readProducts(ctx context.Context) error {
	others, err := in.foreignObjects(ctx)
	if err != nil {
		return err
	}
	in.Documents = append(in.Documents, others...)
	in.readProductSettings(ctx)
	if slices.Contains(in.notInstalled, object.MeshConfig) && len(analyze.Products(in.Config, in.Documents)) > 0 {
		in.withoutAether = true
		for _, kind := range in.notInstalled {
			delete(in.Config.Unlisted, kind)
		}
	}
	return nil
}

// readProductSettings completes the ConfigMaps of other products, of which the list has only the names.
func (in *Input) readProductSettings(ctx context.Context) {
	fetch := in.configMapFetcher(ctx)
	for i, d := range in.Documents {
		if !foreign.IsSettings(d.Key) {
			continue
		}
		o, err := fetch(key.Name{Namespace: d.Key.Namespace, Name: d.Key.Name})
		if err != nil {
			in.Config.Unlisted[object.ConfigMap] = err.Error()
		} else if o != nil {
			in.Documents[i].Object = o
		}
	}
}

// hasOtherMesh reports whether the cluster has a mesh whose policies select pods.
func (in *Input) hasOtherMesh() bool {
	return slices.ContainsFunc(analyze.Products(in.Config, in.Documents), func(p foreign.Product) bool { return p != foreign.EnvoyGateway })
}

// SecretFetcher returns a function that downloads a Secret of the cluster. It returns nil for files.
func (in *Input) SecretFetcher(ctx context.Context) func(key.Name) (*corev1.Secret, error) {
	if in.cluster == nil {
		return nil
	}
	return func(n key.Name) (*corev1.Secret, error) {
		secrets := remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("secrets"), Namespace: n.Namespace}
		return remote.Get[corev1.Secret](ctx, in.cluster, secrets, n.Name)
	}
}
