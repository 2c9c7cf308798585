package watch

import (
	"net/netip"
	"testing"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
)

func TestAPooledConnectionIsNotTakenForADenial(t *testing.T) {
	policy := &mesh.Egress{Allow: []mesh.Outside{{Host: "db.test", Port: 5432, ByAddress: true}}}
	for name, c := range map[string]struct {
		address      string
		pooled, want bool
	}{
		"pooled": {"192.0.2.1:5432", true, true}, "new": {"192.0.2.1:5432", false, false}, "an unlisted port": {"192.0.2.1:80", true, false},
	} {
		if got := passedUnnamed(policy, observe.Outside{Address: netip.MustParseAddrPort(c.address)}, c.pooled); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
