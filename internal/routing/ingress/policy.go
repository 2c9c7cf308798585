package ingress

import (
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/routepolicy"
)

// inlinePrefix starts the names of an Ingress's inline policies. No object has a colon in its name.
const inlinePrefix = "ingress:"

// Inline returns the policies of a rule in the form that package routepolicy applies.
func Inline(p expansion.Policies) (list []routepolicy.Inline) {
	at := func(kind object.Kind, suffix string) object.Key {
		return object.Key{Kind: kind, Namespace: p.Owner.Namespace, Name: strings.TrimSuffix(inlinePrefix+p.Owner.Name+":"+suffix, ":")}
	}
	if p.Auth != nil {
		o := &configv1.AuthPolicy{Spec: *p.Auth}
		in := routepolicy.Inline{Key: at(object.AuthPolicy, p.Variant), Policy: o, Options: p.Options}
		if o.Namespace, o.Name = in.Key.Namespace, in.Key.Name; p.Public {
			in.Lifts = []string{"basic", "apiKey", "jwt", "oidc", "external"}
		}
		list = append(list, in)
	}
	if p.Traffic != nil {
		list = append(list, routepolicy.Inline{Key: at(configv1.KindTrafficPolicy, ""), Policy: &trafficv1.TrafficPolicy{Spec: *p.Traffic}, Options: p.Options})
	}
	if p.Firewall != nil {
		o := &configv1.InspectionPolicy{Spec: configv1.InspectionPolicySpec{Firewall: p.Firewall}}
		list = append(list, routepolicy.Inline{Key: at(object.InspectionPolicy, ""), Policy: o})
	}
	return list
}

// OwnerOf returns the Ingress of an inline policy, or false for a policy that is an object.
func OwnerOf(policy object.Key) (key.Name, bool) {
	name, inline := strings.CutPrefix(policy.Name, inlinePrefix)
	name, _, _ = strings.Cut(name, ":")
	return key.Name{Namespace: policy.Namespace, Name: name}, inline
}
