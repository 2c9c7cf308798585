package mesh_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"aether.io/aether/internal/model/mesh"
)

func TestAccessKeepsOnlyFormerGrantsThatAreStillAllowed(t *testing.T) {
	principals := mesh.Principals("spiffe://td/ns/web/sa/api")
	if diff := cmp.Diff([]string{"spiffe://td/ns/web/sa/api", "spiffe://td/ns/web/sa/", "spiffe://td/"}, principals); diff != "" {
		t.Fatal(diff)
	}
	type grants = []mesh.Grant
	api := mesh.Grant{Principal: principals[0], Port: 80}
	for name, c := range map[string]struct {
		restricted   bool
		next, former grants
	}{
		"all ports":                  {true, grants{{Principal: principals[0]}}, grants{api}},
		"the whole namespace":        {true, grants{{Principal: principals[1], Port: 80}}, grants{api}},
		"the policy is deleted":      {false, nil, grants{api}},
		"an added grant":             {true, grants{api, {Principal: principals[2]}}, nil},
		"another port":               {true, grants{{Principal: principals[2], Port: 81}}, nil},
		"an account that is shorter": {true, grants{{Principal: "spiffe://td/ns/web/sa/ap", Port: 80}}, nil},
		"no grants":                  {true, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := new(mesh.Access).Next(true, grants{api}).Next(c.restricted, c.next)
			if diff := cmp.Diff(&mesh.Access{Restricted: c.restricted, Grants: c.next, Former: c.former}, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if got.Next(c.restricted, c.next) != got {
				t.Error("an unchanged policy returns a new value")
			}
			if former := got.Next(true, grants{{Principal: "spiffe://other/"}}).Former; len(former) > 0 {
				t.Errorf("revoked grants stay: %v", former)
			}
		})
	}
}
