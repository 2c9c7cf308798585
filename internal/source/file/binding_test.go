package file

import (
	"testing"

	configv1 "aether.io/aether/api/config/v1"
)

func TestStandInOfABindingPolicyIsBinding(t *testing.T) {
	for name, c := range map[string]struct {
		rest string
		want bool
	}{
		"an unknown field":            {"  binding: true\n  typo: 1\n", true},
		"a syntax error":              {"  binding: true\n typo: 1\n", true},
		"a string":                    {"  binding: 'true'\n", true},
		"a capital letter":            {"  Binding: true\n", true},
		"too little indentation":      {"binding: true\n", true},
		"too much indentation":        {"    binding: true\n", true},
		"false":                       {"  binding: false\n  typo: 1\n", false},
		"false, and a syntax error":   {"  binding: false\n typo: 1\n", false},
		"a policy without that field": {"  typo: binding\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.write("policy.yaml", staffPolicy+c.rest)
			if spec := r.start().object(staff.String()).(*configv1.AuthPolicy).Spec; spec.Basic != nil || spec.Binding != c.want {
				t.Errorf("the policy is %+v, want a stand-in with binding: %t", spec, c.want)
			}
		})
	}
}
