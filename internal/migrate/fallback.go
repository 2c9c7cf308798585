package migrate

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// AllAddresses returns the ranges that cover IPv4 and IPv6.
func AllAddresses() []configv1.CIDR { return []configv1.CIDR{"0.0.0.0/0", "::/0"} }

// DenyRequests returns an unnamed, binding policy whose targets answer 403.
func DenyRequests(namespace string, targets ...gatewayv1.LocalPolicyTargetReferenceWithSectionName) *configv1.AuthPolicy {
	return &configv1.AuthPolicy{
		TypeMeta: metav1.TypeMeta{Kind: string(object.AuthPolicy)}, ObjectMeta: metav1.ObjectMeta{Namespace: namespace},
		Spec: configv1.AuthPolicySpec{TargetRefs: targets, Binding: true, ClientIP: &configv1.ClientIPFilter{Deny: AllAddresses()}},
	}
}

// DenyCalls returns an unnamed policy that denies all calls to the given ports of pods, or to all their ports.
func DenyCalls(namespace string, pods configv1.PodSelector, ports ...int32) *configv1.AccessPolicy {
	return &configv1.AccessPolicy{
		TypeMeta: metav1.TypeMeta{Kind: string(object.AccessPolicy)}, ObjectMeta: metav1.ObjectMeta{Namespace: namespace},
		Spec: configv1.AccessPolicySpec{PodSelector: pods, Rules: []configv1.AccessPolicyRule{{Action: configv1.AccessDeny, Ports: ports}}},
	}
}

// DenyEgress returns an unnamed policy that allows no outside destination. Other policies can still allow some.
func DenyEgress(namespace string, pods configv1.PodSelector) *configv1.EgressPolicy {
	return &configv1.EgressPolicy{
		TypeMeta: metav1.TypeMeta{Kind: string(object.EgressPolicy)}, ObjectMeta: metav1.ObjectMeta{Namespace: namespace},
		Spec: configv1.EgressPolicySpec{PodSelector: pods},
	}
}

// denialOf returns the denial for the targets of a policy, or nil for an object that does not restrict access.
func denialOf(o object.Object) object.Object {
	switch o := o.(type) {
	case *configv1.AuthPolicy:
		return DenyRequests(o.Namespace, o.Spec.TargetRefs...)
	case *configv1.InspectionPolicy:
		return DenyRequests(o.Namespace, o.Spec.TargetRefs...)
	case *configv1.AccessPolicy:
		denial := DenyCalls(o.Namespace, o.Spec.PodSelector)
		denial.Spec.Mode = o.Spec.Mode
		return denial
	case *configv1.EgressPolicy:
		denial := DenyEgress(o.Namespace, o.Spec.PodSelector)
		denial.Spec.Mode = o.Spec.Mode
		return denial
	}
	return nil
}

// Fallback declares the denials that replace the subject's policies if it is closed. By default, each policy is
// replaced by the denial for its own targets.
func (s *Subject) Fallback(denials ...object.Object) { s.fallback = append(s.fallback, denials...) }

// Close reports an access check that cannot be converted. See [Subject.Fallback].
func (s *Subject) Close(field, format string, args ...any) {
	s.Unsupported(field, format, args...)
	s.closed = true
}

// deny replaces the policies of a closed subject.
func (s *Subject) deny() {
	c := s.conversion
	s.denied = true
	for _, out := range slices.Clone(c.outputs) {
		denial := denialOf(out.object)
		switch {
		case denial == nil || !slices.Contains(out.subjects, s):
		case len(s.fallback) == 0:
			c.drop(out)
			c.addDenial(out.key.Name, denial, out.subjects)
		case !slices.ContainsFunc(out.subjects, func(other *Subject) bool { return !other.closed || len(other.fallback) == 0 }):
			c.drop(out)
		}
	}
	for _, denial := range s.fallback {
		c.addDenial(s.Key.Name, denial, []*Subject{s})
	}
}

func (c *Conversion) addDenial(name string, denial object.Object, subjects []*Subject) {
	for _, part := range c.validDenials(denial) {
		subjects[0].Add(KindOf(part), key.Name{Namespace: part.GetNamespace(), Name: validName(name)}, part)
		for _, s := range subjects {
			s.Share(part)
			s.Unsupported("", "%s denies access in place of the check that is not converted", KeyOf(KindOf(part), part))
		}
	}
}

func validName(name string) string {
	if _, valid := key.ParseName(metav1.NamespaceDefault + "/" + name); !valid {
		return "denied"
	}
	return name
}

// validDenials returns a denial, or replacements if an API server would reject it. Each target then gets its own
// policy, and a policy for pods covers their whole namespace.
func (c *Conversion) validDenials(denial object.Object) (parts []object.Object) {
	invalid := func(o object.Object) bool {
		named := Identify(object.Key{Kind: KindOf(o), Namespace: o.GetNamespace(), Name: "denied"}, o)
		problem, err := c.problem(named)
		return problem != "" || err != nil
	}
	if !invalid(denial) {
		return []object.Object{denial}
	}
	switch denial := denial.(type) {
	case *configv1.AuthPolicy:
		for _, target := range denial.Spec.TargetRefs {
			parts = append(parts, DenyRequests(denial.Namespace, target))
		}
	case *configv1.AccessPolicy:
		parts = append(parts, DenyCalls(denial.Namespace, configv1.PodSelector{}))
	case *configv1.EgressPolicy:
		parts = append(parts, DenyEgress(denial.Namespace, configv1.PodSelector{}))
	}
	return slices.DeleteFunc(parts, invalid)
}
