package capture

import (
	"fmt"

	"aether.io/aether/internal/model/mesh"
)

// Shared holds the destinations of all tables of a node in one kernel map, so that neither memory nor the
// work for a change grows with the number of pods (ADR 0071). Tables keep the map alive after Close.
//
// Update is not safe for concurrent use, but may run while Tables use the value.
type Shared struct {
	kernel  *sharedMap
	pending map[element]bool // the changes that the kernel lacks; true for an addition
}

// element is a key in one of the shared sets.
type element struct {
	set setID
	key key
}

// The Observed destinations and the ClusterPods have their own shared sets. A table's own HTTP and cluster sets include them instead.
const (
	setObserved4 = setCount + iota
	setObserved6
	setClusterPods4
	setClusterPods6
	sharedCount
)

// NewShared returns empty sets. It needs CAP_SYS_ADMIN in the initial user namespace.
func NewShared() (*Shared, error) {
	kernel, err := newSharedMap()
	if err != nil {
		return nil, fmt.Errorf("create the shared capture sets: %w", err)
	}
	return &Shared{kernel: kernel, pending: map[element]bool{}}, nil
}

// Update changes the sets for all tables. A destination that moves between sets is captured throughout.
// After an error, the next call completes the change.
func (s *Shared) Update(added, removed mesh.Sets) error {
	s.queue(removed, false)
	s.queue(added, true)
	for _, adding := range []bool{true, false} {
		for e, add := range s.pending {
			if add != adding {
				continue
			}
			if err := s.kernel.set(e, add); err != nil {
				return fmt.Errorf("update the shared capture sets: %w", err)
			}
			delete(s.pending, e)
		}
	}
	s.pending = map[element]bool{} // iteration costs as much as a map's largest size
	return nil
}

func (s *Shared) queue(changed mesh.Sets, add bool) {
	var all [sharedCount][]key
	own := encode(changed)
	copy(all[:], own[:])
	all[setObserved4], all[setObserved6] = keys(changed.Observed, service4Key), keys(changed.Observed, service6Key)
	all[setClusterPods4], all[setClusterPods6] = keys(changed.ClusterPods, ipv4Key), keys(changed.ClusterPods, ipv6Key)
	for id := range sharedCount {
		for _, k := range all[id] {
			s.pending[element{id, k}] = add
		}
	}
}

// Close releases the process's references to the sets. No Table may be written with them afterwards.
func (s *Shared) Close() error { return s.kernel.close() }
