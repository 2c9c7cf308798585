package kube

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

// accessPolicyDecoder never rejects a policy, because its pods would then accept every caller. It sets
// DecodeError instead, so that the policy allows nothing. An unknown field is an error too: it comes from
// a newer CRD, and may narrow a rule.
type accessPolicyDecoder struct{}

func (accessPolicyDecoder) decode(u *unstructured.Unstructured) (object.Object, string) {
	o := &configv1.AccessPolicy{ObjectMeta: identityMeta(u)}
	var whole struct {
		Spec configv1.AccessPolicySpec `json:"spec"`
	}
	err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(map[string]any{"spec": u.Object["spec"]}, &whole, true)
	if o.Spec = whole.Spec; err != nil {
		o.Spec, o.DecodeError = configv1.AccessPolicySpec{PodSelector: podSelectorOf(u)}, "decode spec: "+oneLine(err)
	}
	// The status writer compares the stored status. If it does not decode, the writer replaces it.
	_ = convert(u.Object["status"], &o.Status)
	return o, ""
}

// podSelectorOf returns the known terms of a policy's selector. If they do not decode, it selects all pods.
func podSelectorOf(u *unstructured.Unstructured) (s configv1.PodSelector) {
	value, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "podSelector")
	if convert(value, &s) != nil {
		return configv1.PodSelector{}
	}
	return s
}

func trimAccessPolicy(o object.Object) {
	o.(*configv1.AccessPolicy).Status = configv1.AccessPolicyStatus{}
}
