package capture

import (
	"errors"
	"fmt"
	"net/netip"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
)

// Try writes every kind of rule in a temporary namespace, and returns why the kernel cannot run them. shared may be nil.
func Try(shared *Shared) error {
	err := netns.WithScratch(func(scratch netns.Namespace) error {
		table, guard := New(scratch), NewGuard(scratch)
		return errors.Join(
			table.Apply(Rules{Shared: shared, Observed: true, Strict: true, Slot: mesh.Slots - 1, Egress: EgressCaptured}), table.Close(),
			guard.Claim([]netip.Addr{netip.AddrFrom4([4]byte{192, 0, 2, 1})}).Protect(true), guard.Close(),
		)
	})
	if err != nil {
		return fmt.Errorf("try the rules in a temporary network namespace: %w", err)
	}
	return nil
}
