package kube

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/standin"
)

// failClosedDecoder validates a policy of a kind that fails closed against the embedded CRD, whichever
// CRD the cluster has. It returns a stand-in for an invalid policy. An unknown field is an error too: it
// comes from a newer CRD, and may restrict access further.
type failClosedDecoder struct {
	object.Descriptor
	crds *crd.Validator
}

func (d failClosedDecoder) decode(u *unstructured.Unstructured) (object.Object, string) {
	o, reason := d.admit(u)
	if reason != "" {
		o = d.standIn(u)
	}
	meta := o.(metav1.ObjectMetaAccessor).GetObjectMeta().(*metav1.ObjectMeta)
	_ = metadata(u, meta) // on failure, it sets the identifying fields
	// The status writer compares the stored status. If it does not decode, the writer replaces it.
	if d.SelectsPods() {
		_ = convert(u.Object["status"], d.PodPolicyStatus(o))
	} else {
		_ = convert(u.Object["status"], d.PolicyStatus(o))
	}
	return o, reason
}

func (d failClosedDecoder) admit(u *unstructured.Unstructured) (object.Object, string) {
	admitted := (&unstructured.Unstructured{Object: map[string]any{"spec": u.Object["spec"]}}).DeepCopy()
	admitted.SetGroupVersionKind(d.Resource.GroupVersion().WithKind(string(d.Kind)))
	admitted.SetNamespace(u.GetNamespace())
	admitted.SetName(u.GetName())
	unknown, errs := d.crds.Admit(context.Background(), admitted, nil)
	for _, path := range unknown {
		errs = append(errs, field.Forbidden(field.NewPath(path), "this version of Aether does not know the field"))
	}
	if len(errs) > 0 {
		return nil, formatErrors(errs)
	}
	o := d.New()
	if err := convert(admitted.Object, o); err != nil {
		return nil, oneLine(err)
	}
	return o, ""
}

func (d failClosedDecoder) standIn(u *unstructured.Unstructured) object.Object {
	text, _ := u.MarshalJSON() // the object was decoded from JSON
	o, _, err := standin.New(object.Key{Kind: d.Kind, Namespace: u.GetNamespace(), Name: u.GetName()}, text)
	if err != nil {
		return d.New()
	}
	return o
}
