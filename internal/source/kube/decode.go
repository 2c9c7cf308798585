package kube

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/crd"
)

// Aether's own kinds are decoded one object at a time. An outdated or modified CRD can admit a field
// of the wrong type. With a typed list, that one object would make the whole list fail to decode.

// decoder converts an unstructured object to its Go type. If the object is invalid, reason lists the
// errors with their field paths, and the result has only metadata or is a stand-in.
type decoder interface {
	decode(u *unstructured.Unstructured) (o object.Object, reason string)
}

// meshConfigDecoder decodes MeshConfigs and drops unknown fields.
type meshConfigDecoder struct{}

func (meshConfigDecoder) decode(u *unstructured.Unstructured) (object.Object, string) {
	text, err := u.MarshalJSON()
	if err != nil {
		return &configv1.MeshConfig{ObjectMeta: identityMeta(u)}, oneLine(err)
	}
	c, err := configv1.DecodeMeshConfig(text)
	if c == nil {
		return &configv1.MeshConfig{ObjectMeta: identityMeta(u)}, "metadata: " + oneLine(err)
	}
	c.TypeMeta = metav1.TypeMeta{}
	if err != nil {
		return c, oneLine(err)
	}
	return c, ""
}

// parametersDecoder validates GatewayParameters or IngressParameters against the embedded CRD, whichever
// CRD the cluster has. It drops unknown fields and rejects invalid values.
type parametersDecoder struct {
	kind object.Descriptor
	crds *crd.Validator
}

func (p parametersDecoder) decode(u *unstructured.Unstructured) (object.Object, string) {
	var meta metav1.ObjectMeta
	withMeta := func(o object.Object) object.Object {
		*o.(metav1.ObjectMetaAccessor).GetObjectMeta().(*metav1.ObjectMeta) = meta
		return o
	}
	if err := metadata(u, &meta); err != nil {
		return withMeta(p.kind.New()), err.Error()
	}
	admitted := u.DeepCopy()
	admitted.SetGroupVersionKind(configv1.GroupVersion().WithKind(string(p.kind.Kind)))
	delete(admitted.Object, "metadata")
	admitted.SetNamespace(meta.Namespace)
	admitted.SetName(meta.Name)
	_, errs := p.crds.Admit(context.Background(), admitted, nil)
	if len(errs) > 0 {
		return withMeta(p.kind.New()), formatErrors(errs)
	}
	out := p.kind.New()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(admitted.Object, out); err != nil {
		return withMeta(p.kind.New()), err.Error()
	}
	return withMeta(out), ""
}

// metadata decodes an object's metadata, which the API server has already validated.
func metadata(u *unstructured.Unstructured, into *metav1.ObjectMeta) error {
	if err := convert(u.Object["metadata"], into); err != nil {
		*into = identityMeta(u)
		return fmt.Errorf("metadata: %w", err)
	}
	return nil
}

// identityMeta returns only the identifying metadata, for an object that cannot be decoded.
func identityMeta(u *unstructured.Unstructured) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: u.GetNamespace(), Name: u.GetName(), UID: u.GetUID(), ResourceVersion: u.GetResourceVersion(), Generation: u.GetGeneration()}
}

func convert(from, into any) error {
	m, is := from.(map[string]any)
	if !is {
		return errors.New("must be an object")
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructured(m, into)
}

// maxErrors limits the errors reported for one object.
const maxErrors = 8

func formatErrors(errs field.ErrorList) string {
	reported := make([]string, 0, maxErrors+1)
	for i, e := range errs {
		if i == maxErrors {
			reported = append(reported, fmt.Sprintf("and %d more", len(errs)-maxErrors))
			break
		}
		reported = append(reported, e.Error())
	}
	return strings.Join(reported, "; ")
}

func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }
