// Package authpolicy implements AuthPolicy. It resolves a policy's references and converts its spec to the
// model of package auth. Sources have validated the spec against the CRD, so this package checks only
// the rules that the CRD cannot express. Its error messages never contain a value from a Secret.
package authpolicy

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
)

// Kind returns the implementation of the AuthPolicy kind.
func Kind() routepolicy.Kind {
	return routepolicy.Kind{
		Descriptor: object.Descriptor{
			Kind:         object.AuthPolicy,
			Resource:     configv1.GroupVersion().WithResource("authpolicies"),
			New:          func() object.Object { return &configv1.AuthPolicy{} },
			PolicyStatus: func(o object.Object) *gatewayv1.PolicyStatus { return &o.(*configv1.AuthPolicy).Status },
			Credentials:  credentials,
			Optional:     true,
			FailClosed:   true,
		},
		Targets: func(o object.Object) []gatewayv1.LocalPolicyTargetReferenceWithSectionName {
			return o.(*configv1.AuthPolicy).Spec.TargetRefs
		},
		References: references,
		Compile:    compile,

		Cumulative:     true,
		Group:          []string{"basic", "apiKey", "jwt", "oidc"},
		Options:        []string{"public", "satisfy"},
		BeforeRedirect: []string{"clientIP"},
		AfterAnswer:    []string{"external"},
	}
}

// references returns the Secrets, ConfigMaps and Services that a policy references.
func references(o object.Object) []policy.Reference {
	var list referenceList
	spec := &o.(*configv1.AuthPolicy).Spec
	if spec.Basic != nil {
		list.local("spec.basic.secretRef", object.Secret, spec.Basic.SecretRef)
	}
	if spec.APIKey != nil {
		list.local(keySecretPath, object.Secret, spec.APIKey.SecretRef)
	}
	if spec.JWT != nil {
		for i, p := range spec.JWT.Providers {
			list.keys(providerPath(i)+".keys", p.Keys)
			list.backend(providerPath(i)+".backendRef", p.BackendRef)
		}
	}
	if spec.OIDC != nil {
		list.local("spec.oidc.secretRef", object.Secret, spec.OIDC.SecretRef)
		list.backend("spec.oidc.tokenEndpoint.backendRef", spec.OIDC.TokenEndpoint.BackendRef)
		list.backend("spec.oidc.backendRef", spec.OIDC.BackendRef)
		list.keys("spec.oidc.keys", spec.OIDC.Keys)
	}
	if spec.External != nil {
		list.backend("spec.external.backendRef", spec.External.BackendRef)
	}
	return list
}

// credentials returns the Secrets and ConfigMaps among the references.
func credentials(o object.Object) (keys []object.Key) {
	for _, ref := range references(o) {
		if kind := object.Kind(ref.To.Kind); kind.IsCredential() {
			keys = append(keys, object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: string(ref.To.Name)})
		}
	}
	return keys
}

type referenceList []policy.Reference

func (l *referenceList) local(path string, kind object.Kind, ref configv1.AuthObjectReference) {
	*l = append(*l, policy.Reference{Path: path, To: gatewayv1.LocalObjectReference{Kind: gatewayv1.Kind(kind), Name: ref.Name}})
}

func (l *referenceList) backend(path string, ref gatewayv1.BackendObjectReference) {
	if ref.Name == "" {
		return
	}
	*l = append(*l, routepolicy.BackendReference(path, ref))
}

func (l *referenceList) keys(path string, keys configv1.JWTKeys) {
	if keys.ConfigMapRef != nil {
		l.local(path+".configMapRef", object.ConfigMap, *keys.ConfigMapRef)
	}
	if keys.Remote != nil {
		l.backend(path+".remote.backendRef", keys.Remote.BackendRef)
	}
}
