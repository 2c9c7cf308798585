package discovery

import (
	"crypto/sha256"
	"fmt"
	"slices"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
)

const (
	// DefaultSnapshotLimit is the maximum size in bytes of the payloads and names in one snapshot.
	DefaultSnapshotLimit = 1 << 30
	// DefaultInventoryLimit is the maximum size in bytes of one inventory. It allows about 500,000
	// resources.
	DefaultInventoryLimit = 64 << 20
)

// Assembler reassembles snapshots from chunks on the client. It must receive every Snapshot message of
// one stream. The zero value is ready to use, and it is not safe for concurrent use. After an error,
// discard both the Assembler and the stream.
type Assembler struct {
	Limit int // maximum bytes of payloads and names per snapshot; default DefaultSnapshotLimit

	nonce uint64 // nonce of the most recently started snapshot
	open  bool   // more chunks of that snapshot are expected
	snap  snapshot.Snapshot
	seen  map[resource.Name]struct{}
	part  *resource.Resource // resource whose payload continues in the next chunk
	size  int
}

// Add consumes one chunk. On the last chunk it returns the complete snapshot and sets done. In that
// snapshot, every hash matches its payload, names are unique, and Changed and Removed are sorted.
// Payloads may share memory with the chunks.
//
// Add returns an error wrapping ErrProtocol for invalid input. It does not verify the version, because
// that requires the client's full resource set.
func (a *Assembler) Add(m *discoveryv1.Snapshot) (s snapshot.Snapshot, done bool, err error) {
	if err := a.begin(m); err != nil {
		return snapshot.Snapshot{}, false, err
	}
	for _, r := range m.GetResources() {
		if err := a.resource(r); err != nil {
			return snapshot.Snapshot{}, false, fmt.Errorf("snapshot %d: %w", a.nonce, err)
		}
	}
	for _, n := range m.GetRemoved() {
		if err := a.removed(n); err != nil {
			return snapshot.Snapshot{}, false, fmt.Errorf("snapshot %d: %w", a.nonce, err)
		}
	}
	if !m.GetLast() {
		if len(m.GetResources())+len(m.GetRemoved()) == 0 {
			return snapshot.Snapshot{}, false, fmt.Errorf("snapshot %d: %w: empty chunk", a.nonce, ErrProtocol)
		}
		return snapshot.Snapshot{}, false, nil
	}
	if a.part != nil {
		return snapshot.Snapshot{}, false, fmt.Errorf("snapshot %d: %w: resource %s is incomplete", a.nonce, ErrProtocol, a.part.Name)
	}
	s = a.snap
	slices.SortFunc(s.Changed, func(x, y *resource.Resource) int { return x.Compare(y.Name) })
	slices.SortFunc(s.Removed, resource.Name.Compare)
	a.open, a.snap, a.seen, a.size = false, snapshot.Snapshot{}, nil, 0
	return s, true, nil
}

func (a *Assembler) begin(m *discoveryv1.Snapshot) error {
	if a.open {
		if m.GetNonce() != a.nonce || m.GetVersion() != a.snap.Version || m.GetFull() != a.snap.Full {
			return fmt.Errorf("snapshot %d: %w: interrupted by a chunk of a different snapshot (nonce %d)", a.nonce, ErrProtocol, m.GetNonce())
		}
		return nil
	}
	if m.GetNonce() <= a.nonce {
		return fmt.Errorf("%w: snapshot nonce %d is not greater than the previous nonce %d", ErrProtocol, m.GetNonce(), a.nonce)
	}
	if m.GetVersion() == "" {
		return fmt.Errorf("snapshot %d: %w: version is missing", m.GetNonce(), ErrProtocol)
	}
	a.open, a.nonce, a.seen = true, m.GetNonce(), make(map[resource.Name]struct{})
	a.snap.Nonce, a.snap.Version, a.snap.Full = m.GetNonce(), m.GetVersion(), m.GetFull()
	a.snap.Mark = MarkFromProto(m.GetWatermark())
	return nil
}

func (a *Assembler) resource(m *discoveryv1.Resource) error {
	n, err := nameFrom(m.GetTypeUrl(), m.GetName())
	if err != nil {
		return err
	}
	h, err := hashFrom(m.GetHash())
	if err != nil {
		return fmt.Errorf("%s: %w", n, err)
	}
	if err := a.grow(len(m.GetPayload())); err != nil {
		return err
	}
	if m.GetMore() && len(m.GetPayload()) == 0 {
		return fmt.Errorf("%s: %w: empty payload fragment", n, ErrProtocol)
	}
	r := a.part
	if r == nil {
		if err := a.addName(n); err != nil {
			return err
		}
		r = &resource.Resource{Name: n, Hash: h, Payload: m.GetPayload(), Origin: originFrom(m.GetOrigin())}
		if m.GetMore() { // copy, because later fragments are appended
			r.Payload = slices.Clone(m.GetPayload())
		}
	} else {
		if r.Name != n || r.Hash != h {
			return fmt.Errorf("%w: received %s before %s was complete", ErrProtocol, n, r.Name)
		}
		r.Payload = append(r.Payload, m.GetPayload()...)
	}
	if m.GetMore() {
		a.part = r
		return nil
	}
	a.part = nil
	if sha256.Sum256(r.Payload) != r.Hash {
		return fmt.Errorf("%s: %w: payload does not match its hash", n, ErrProtocol)
	}
	a.snap.Changed = append(a.snap.Changed, r)
	return nil
}

func (a *Assembler) removed(m *discoveryv1.ResourceName) error {
	n, err := nameFrom(m.GetTypeUrl(), m.GetName())
	if err != nil {
		return err
	}
	if a.snap.Full {
		return fmt.Errorf("%w: a full snapshot must not list removals, but removes %s", ErrProtocol, n)
	}
	a.snap.Removed = append(a.snap.Removed, n)
	return a.addName(n)
}

func (a *Assembler) grow(n int) error {
	limit := a.Limit
	if limit == 0 {
		limit = DefaultSnapshotLimit
	}
	if a.size += n; a.size > limit {
		return fmt.Errorf("%w: size exceeds %d bytes", ErrProtocol, limit)
	}
	return nil
}

// addName records a resource name and rejects duplicates within the snapshot.
func (a *Assembler) addName(n resource.Name) error {
	if err := a.grow(len(n.TypeURL) + len(n.Name)); err != nil {
		return err
	}
	if _, ok := a.seen[n]; ok {
		return fmt.Errorf("%w: duplicate resource %s", ErrProtocol, n)
	}
	a.seen[n] = struct{}{}
	return nil
}

// originFrom parses object keys. It skips invalid ones, because origins are only informational.
func originFrom(ss []string) []object.Key {
	var out []object.Key
	for _, s := range ss {
		if k, err := object.ParseKey(s); err == nil {
			out = append(out, k)
		}
	}
	return out
}

// InventoryAssembler reassembles a client's inventory (the names and hashes of its resources) from
// chunks on the server. The zero value is ready to use. It is not safe for concurrent use.
type InventoryAssembler struct {
	Limit int // maximum bytes per inventory; default DefaultInventoryLimit

	refs []snapshot.Ref
	seen map[resource.Name]struct{}
	size int
}

// Add consumes one chunk. On the last chunk it returns the complete inventory and sets done. The
// assembler resets itself after the last chunk or an error.
func (a *InventoryAssembler) Add(m *discoveryv1.Inventory) (refs []snapshot.Ref, done bool, err error) {
	refs, done, err = a.add(m)
	if done || err != nil {
		a.refs, a.seen, a.size = nil, nil, 0
	}
	return refs, done, err
}

func (a *InventoryAssembler) add(m *discoveryv1.Inventory) ([]snapshot.Ref, bool, error) {
	if a.seen == nil {
		a.seen = make(map[resource.Name]struct{})
	}
	limit := a.Limit
	if limit == 0 {
		limit = DefaultInventoryLimit
	}
	if len(m.GetResources()) == 0 && !m.GetLast() {
		return nil, false, fmt.Errorf("inventory: %w: empty chunk", ErrProtocol)
	}
	for _, p := range m.GetResources() {
		r, err := refFrom(p)
		if err != nil {
			return nil, false, fmt.Errorf("inventory: %w", err)
		}
		if _, ok := a.seen[r.Name]; ok {
			return nil, false, fmt.Errorf("inventory: %w: duplicate resource %s", ErrProtocol, r.Name)
		}
		if a.size += len(r.TypeURL) + len(r.Name.Name) + len(r.Hash); a.size > limit {
			return nil, false, fmt.Errorf("inventory: %w: size exceeds %d bytes", ErrProtocol, limit)
		}
		a.seen[r.Name] = struct{}{}
		a.refs = append(a.refs, r)
	}
	return a.refs, m.GetLast(), nil
}
