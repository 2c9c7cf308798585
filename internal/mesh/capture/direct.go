package capture

import (
	"net/netip"

	"aether.io/aether/internal/model/mesh"
)

// MaxDirect limits the elements that callers pass to [Direct.Apply]. [Direct.Add] accepts as many again.
const MaxDirect = 16384

// DirectGroup returns the number of the log group and of the queue to which a Direct table sends packets for the
// agent of a slot.
func DirectGroup(slot mesh.Slot) uint16 { return 18100 + uint16(slot) }

// DirectRules determines the rules of a Direct table.
type DirectRules struct {
	Slot   mesh.Slot
	Policy *mesh.Egress // nil only copies DNS replies
}

// DirectElements is the content of a Direct table that comes from DNS.
type DirectElements struct {
	Allowed []netip.AddrPort // port 0 stands for all ports
	Names   []Resolution     // no rule reads them; they are stored for the next agent
}

// Resolution is an address of a DNS name.
type Resolution struct {
	Name    string
	Address netip.Addr
}

// Flow identifies a connection that the pod has opened.
type Flow struct {
	To         netip.AddrPort
	SourcePort uint16
}
