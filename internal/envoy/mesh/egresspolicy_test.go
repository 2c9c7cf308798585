package mesh

import (
	"testing"

	"aether.io/aether/internal/model/mesh"
)

func TestARemovedDestinationStaysOnlyIfItIsStillAllowed(t *testing.T) {
	type d = mesh.Outside
	for name, c := range map[string]struct {
		old, next d
		stays     bool
	}{
		"all ports":           {d{Host: "a.test", Port: 443}, d{Host: "a.test"}, true},
		"fewer ports":         {d{Host: "a.test"}, d{Host: "a.test", Port: 443}, false},
		"a wildcard":          {d{Host: "a.b.test"}, d{Host: "*.b.test"}, true},
		"a wider wildcard":    {d{Host: "*.b.test"}, d{Host: "*.test"}, true},
		"a narrower wildcard": {d{Host: "*.test"}, d{Host: "*.b.test"}, false},
		"a match by address":  {d{Host: "a.test"}, d{Host: "a.test", ByAddress: true}, true},
		"a wider CIDR":        {d{Host: "192.0.2.0/25"}, d{Host: "192.0.2.0/24"}, true},
		"a narrower CIDR":     {d{Host: "192.0.2.0/24"}, d{Host: "192.0.2.0/25"}, false},
		"another family":      {d{Host: "192.0.2.0/24"}, d{Host: "::/0"}, false},
		"a name for a CIDR":   {d{Host: "192.0.2.0/24"}, d{Host: "*.test"}, false},
	} {
		old, next := new(Egress).Next(&mesh.Egress{Allow: []d{c.old}}), &mesh.Egress{Allow: []d{c.next}}
		if got := old.Next(next); (len(got.Former) == 1) != c.stays || got.Next(next) != got {
			t.Errorf("%s: got %+v, want a stable state in which staying is %t", name, got, c.stays)
		}
		if got := old.Next(nil); len(got.Former) != 1 {
			t.Errorf("%s: lifting the policy ends the connections: %+v", name, got)
		}
	}
}
