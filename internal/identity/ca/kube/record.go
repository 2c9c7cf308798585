package kube

import (
	"context"
	"encoding/json"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
)

const (
	// RecordAnnotation holds the signed rotation state on the release namespace's trust bundle ConfigMap.
	RecordAnnotation = "config.aether.io/ca-rotation"
	// recordManager differs from fieldManager, whose server-side apply of the bundle would otherwise
	// remove the annotations.
	recordManager = "aether-ca-rotation"
)

// Records is a ca.RecordStore backed by an annotation of the trust bundle ConfigMap.
type Records struct {
	maps      coreclient.ConfigMapInterface
	namespace string
}

// NewRecords returns the store of a release namespace. It does not contact the API server. The client
// needs RBAC permissions to get, create, patch and delete the ConfigMap.
func NewRecords(c *rest.Config, namespace string) (*Records, error) {
	client, err := newClient(c)
	if err != nil {
		return nil, err
	}
	return &Records{maps: client.ConfigMaps(namespace), namespace: namespace}, nil
}

// Load implements ca.RecordStore.
func (r *Records) Load(ctx context.Context) (ca.Record, error) {
	m, err := r.maps.Get(ctx, BundleName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return ca.Record{}, nil
	} else if err != nil {
		return ca.Record{}, r.failure("read", err)
	}
	return ca.Record{Text: []byte(m.Annotations[RecordAnnotation]), UID: string(m.UID), Version: m.ResourceVersion}, nil
}

// Save implements ca.RecordStore.
func (r *Records) Save(ctx context.Context, old ca.Record, text []byte) error {
	patch, err := annotationPatch(RecordAnnotation, text, old.Version)
	if err != nil {
		return err
	}
	_, err = r.maps.Patch(ctx, BundleName, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: recordManager})
	return r.failure("write", err)
}

// Recreate implements ca.RecordStore. It preserves the labels and annotations, which include the
// discovery epoch. Pods keep their mounted copy while the ConfigMap is missing.
func (r *Records) Recreate(ctx context.Context, old ca.Record, text []byte, roots svid.Bundle) error {
	m, err := r.maps.Get(ctx, BundleName, metav1.GetOptions{})
	if err != nil {
		return r.failure("recreate", err)
	}
	if len(m.Finalizers) > 0 {
		return fmt.Errorf("recreate ConfigMap %s/%s: remove its finalizers", r.namespace, BundleName)
	}
	ctx = context.WithoutCancel(ctx) // a shutdown must not leave the ConfigMap deleted; callTimeout still applies
	err = r.maps.Delete(ctx, BundleName, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &old.Version}})
	if err != nil {
		return r.failure("recreate", err)
	}
	// The chart grants creation by name, which only server-side apply can use.
	apply := coreac.ConfigMap(BundleName, r.namespace).
		WithLabels(m.Labels).WithLabels(map[string]string{managedByLabel: fieldManager}).
		WithAnnotations(m.Annotations).WithAnnotations(map[string]string{RecordAnnotation: string(text)}).
		WithData(map[string]string{BundleKey: string(roots.PEM())})
	_, err = r.maps.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: recordManager, Force: true})
	return r.failure("recreate", err)
}

// failure describes the error of an API call, or returns nil.
func (r *Records) failure(operation string, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsConflict(err), apierrors.IsNotFound(err):
		err = ca.ErrConflict
	}
	return fmt.Errorf("%s ConfigMap %s/%s: %w", operation, r.namespace, BundleName, err)
}

// annotationPatch returns a JSON merge patch that sets one annotation. It is conditional unless
// resourceVersion is empty.
func annotationPatch(name string, value []byte, resourceVersion string) ([]byte, error) {
	type metadata struct {
		ResourceVersion string            `json:"resourceVersion,omitempty"`
		Annotations     map[string]string `json:"annotations"`
	}
	return json.Marshal(map[string]metadata{"metadata": {resourceVersion, map[string]string{name: string(value)}}})
}
