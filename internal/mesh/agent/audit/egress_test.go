package audit

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
)

func TestAddressesLastAsLongAsUnderEnforcement(t *testing.T) {
	for name, c := range map[string]struct {
		moved, open, dialed bool
		otherNames          int
		denied              bool
	}{
		"resolved once":         {},
		"shared by other names": {otherNames: 2 * dnshistory.MaxPerAddress},
		"moved":                 {moved: true, denied: true},
		"moved, but open":       {moved: true, open: true},
		"moved, but dialed":     {moved: true, dialed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNode()
			a := n.audit(t)
			n.target.Policies = &mesh.Policies{EgressAudit: &mesh.Egress{Allow: []mesh.Outside{{Host: "*.db.test", Port: 5432, ByAddress: true}}}}
			a.step(t.Context())
			p, tap := a.pods["u"], a.outboundConfig(n.target)
			resolve := func(name string, ip netip.Addr) {
				tap.Resolved(podtap.Answer{Names: []string{name}, Addresses: []netip.Addr{ip}})
			}
			db := podtap.Dial{Connection: sockdiag.Connection{Remote: netip.MustParseAddrPort("192.0.2.1:5432")}, Opening: observe.Opening{Sent: observe.SentNothing}}
			resolve("a.db.test", db.Remote.Addr())
			for i := range c.otherNames {
				resolve(fmt.Sprint(i, ".other.test"), db.Remote.Addr())
			}
			if c.moved {
				resolve("a.db.test", db.Remote.Addr().Next())
			}
			<-time.After(dnshistory.Retention)
			if c.dialed {
				tap.Outbound(db)
			}
			<-time.After(scanInterval)
			var open []sockdiag.Connection
			if c.open {
				open = append(open, db.Connection)
			}
			p.egress.expire(open, time.Now())
			tap.Outbound(db)
			<-time.After(tick)
			if found := a.Read(t.Context(), "").Pods[0].Findings; (len(found) > 0) != c.denied {
				t.Errorf("%s: got the findings %+v", name, found)
			}
		})
	}
}
