package httprule_test

import (
	"testing"

	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
)

// The specification orders by the text "{namespace}/{name}", in which "-" is before "/".
func TestRoutesOfEqualAgeSortByNamespaceAndName(t *testing.T) {
	for name, c := range map[string]struct{ first, second key.Name }{
		"by name":                                {key.Name{Namespace: "a", Name: "a"}, key.Name{Namespace: "a", Name: "b"}},
		"by namespace":                           {key.Name{Namespace: "a", Name: "b"}, key.Name{Namespace: "b", Name: "a"}},
		"one namespace is a prefix of the other": {key.Name{Namespace: "ab", Name: "b"}, key.Name{Namespace: "abc", Name: "a"}},
		"a hyphen sorts before the slash":        {key.Name{Namespace: "a-b", Name: "z"}, key.Name{Namespace: "a", Name: "a"}},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := httprule.Match{From: c.first}, httprule.Match{From: c.second}
			if a.Compare(b) >= 0 || b.Compare(a) <= 0 {
				t.Errorf("%s is not before %s", c.first, c.second)
			}
		})
	}
}
