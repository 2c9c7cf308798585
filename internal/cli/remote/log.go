package remote

import (
	"context"
	"io"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes/scheme"
)

// ReleasePods returns the pods of all components in the release namespace. A missing permission is a
// [*PermissionError].
func (i *Installation) ReleasePods(ctx context.Context) ([]corev1.Pod, error) {
	c := Collection{Resource: corev1.SchemeGroupVersion.WithResource("pods"), Namespace: i.c.Namespace}
	return Select[corev1.Pod](ctx, i, c, Selector{Labels: name + "app.kubernetes.io/component!=dedicated-proxy"})
}

// DedicatedPods is like ReleasePods, for the dedicated proxy pods of all namespaces.
func (i *Installation) DedicatedPods(ctx context.Context) ([]corev1.Pod, error) {
	return Select[corev1.Pod](ctx, i, Collection{Resource: corev1.SchemeGroupVersion.WithResource("pods")}, Selector{Labels: dedicated})
}

// Log opens the log of a container. The caller must close it. A missing permission is a [*PermissionError].
func (i *Installation) Log(ctx context.Context, p Pod, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	body, err := i.lists.Get().Namespace(p.Namespace).Resource("pods").Name(p.Name).SubResource("log").
		VersionedParams(options, scheme.ParameterCodec).Stream(ctx)
	if apierrors.IsForbidden(err) {
		return nil, &PermissionError{Verb: "get", Resource: "pods/log", Namespace: p.Namespace}
	}
	return body, err // a server error usually concerns the pod's node, so Explain would mislead
}
