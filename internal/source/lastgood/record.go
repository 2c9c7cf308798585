package lastgood

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// record is the stored form of one object.
type record struct {
	Object  string          `json:"object"`  // Kind/namespace/name
	Version json.RawMessage `json:"version"` // the last good version
}

// newStorable returns an empty object for the kinds that the Kubernetes source can reject, and nil for
// all others.
func newStorable(k object.Kind) object.Object {
	switch k { //nolint:exhaustive // other kinds are never stored
	case object.Secret:
		return &corev1.Secret{}
	case object.ConfigMap:
		return &corev1.ConfigMap{}
	case object.MeshConfig:
		return &configv1.MeshConfig{}
	case object.GatewayParameters:
		return &configv1.GatewayParameters{}
	case object.IngressParameters:
		return &configv1.IngressParameters{}
	}
	return nil
}

// encode converts an object to a record. It keeps only the identifying metadata, since nothing reads
// the rest.
func encode(k object.Key, o object.Object) (record, error) {
	if newStorable(k.Kind) == nil {
		return record{}, fmt.Errorf("encode %s: unsupported kind", k)
	}
	c := o.DeepCopyObject().(object.Object)
	meta, ok := c.(metav1.ObjectMetaAccessor).GetObjectMeta().(*metav1.ObjectMeta)
	if !ok {
		return record{}, fmt.Errorf("encode %s: unexpected metadata type", k)
	}
	*meta = metav1.ObjectMeta{
		Namespace: meta.Namespace, Name: meta.Name, UID: meta.UID, ResourceVersion: meta.ResourceVersion,
		Generation: meta.Generation, CreationTimestamp: meta.CreationTimestamp,
	}
	text, err := json.Marshal(c)
	if err != nil {
		return record{}, fmt.Errorf("encode %s: %w", k, err)
	}
	return record{Object: k.String(), Version: text}, nil
}

// decode is the inverse of encode.
func (r record) decode() (object.Key, object.Object, error) {
	k, err := object.ParseKey(r.Object)
	if err != nil {
		return k, nil, err
	}
	o := newStorable(k.Kind)
	if o == nil {
		return k, nil, fmt.Errorf("%s: unsupported kind", k)
	}
	if err := json.Unmarshal(r.Version, o); err != nil {
		return k, nil, fmt.Errorf("%s: malformed JSON", k) // omit err, which could quote a private key
	}
	if o.GetNamespace() != k.Namespace || o.GetName() != k.Name || o.GetUID() == "" {
		return k, nil, fmt.Errorf("%s: the stored object has a different name or no UID", k)
	}
	return k, o, nil
}
