// Package resource defines the named, encoded and hashed resources that the routing graph produces and
// Envoy consumes. It also defines versions, which identify a set of resources, and watermarks, which
// order those sets. Payloads are opaque to this package.
package resource

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/bits"
	"slices"
	"unique"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/model/object"
)

// Name identifies a resource within a scope.
type Name struct {
	TypeURL string `json:"typeUrl"` // "type.googleapis.com/…"
	Name    string `json:"name"`
}

// Compare orders names by type, then name.
func (n Name) Compare(o Name) int {
	return cmp.Or(cmp.Compare(n.TypeURL, o.TypeURL), cmp.Compare(n.Name, o.Name))
}

// String returns the short type name and the resource name, such as "Cluster shop/cart/80".
func (n Name) String() string {
	short := n.TypeURL
	if i := lastDot(short); i >= 0 {
		short = short[i+1:]
	}
	return short + " " + n.Name
}

func lastDot(s string) int {
	for i := len(s) - 1; i >= 0; i-- {
		if s[i] == '.' {
			return i
		}
	}
	return -1
}

// Hash is the SHA-256 of a whole payload.
type Hash [sha256.Size]byte

// String returns the hash in lower-case hexadecimal.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// MarshalText encodes the hash in lower-case hexadecimal.
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText decodes a hexadecimal hash.
func (h *Hash) UnmarshalText(text []byte) error {
	data, err := hex.DecodeString(string(text))
	if err != nil || len(data) != len(h) {
		return fmt.Errorf("read hash %q: want %d hexadecimal digits", text, 2*len(h))
	}
	copy(h[:], data)
	return nil
}

// Resource is one encoded resource. It must not be modified: it is encoded once and then shared
// between scopes, subscribers and versions.
type Resource struct {
	Name
	Hash    Hash
	Payload []byte       // deterministically encoded protobuf message
	Origin  []object.Key // objects that the resource was generated from, sorted
}

// New encodes m as a resource with the given name. The encoding is deterministic.
func New(name string, m proto.Message, origin ...object.Key) (*Resource, error) {
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", m.ProtoReflect().Descriptor().Name(), name, err)
	}
	origin = slices.Clone(origin)
	slices.SortFunc(origin, object.Key.Compare)
	typeURL := unique.Make("type.googleapis.com/" + string(m.ProtoReflect().Descriptor().FullName())).Value() // resources share the string
	return &Resource{
		Name:    Name{TypeURL: typeURL, Name: name},
		Hash:    sha256.Sum256(payload),
		Payload: payload,
		Origin:  slices.Compact(origin),
	}, nil
}

// Any wraps the payload without copying it.
func (r *Resource) Any() *anypb.Any { return &anypb.Any{TypeUrl: r.TypeURL, Value: r.Payload} }

// Delta lists the changes to the resources of one scope. Both lists are sorted by name, and a resource
// appears at most once.
type Delta struct {
	Changed []*Resource
	Removed []Name
}

// IsZero reports whether the delta is empty.
func (d Delta) IsZero() bool { return len(d.Changed) == 0 && len(d.Removed) == 0 }

// Rejection records that Envoy rejected a resource.
type Rejection struct {
	Name
	Hash   Hash   `json:"hash"`   // hash of the rejected content
	Detail string `json:"detail"` // Envoy's error message
}

// Set incrementally computes the version of a set of resources, regardless of the order in which they
// are added. The zero value represents the empty set.
type Set struct {
	sum [4]uint64 // sum modulo 2^256 of each member's digest, little endian limbs
}

// Add adds a resource to the set.
func (s *Set) Add(n Name, h Hash) {
	d := digest(n, h)
	var c uint64
	for i := range s.sum {
		s.sum[i], c = bits.Add64(s.sum[i], d[i], c)
	}
}

// Remove removes a resource, which must have been added before.
func (s *Set) Remove(n Name, h Hash) {
	d := digest(n, h)
	var b uint64
	for i := range s.sum {
		s.sum[i], b = bits.Sub64(s.sum[i], d[i], b)
	}
}

// Version returns the set's version as 64 lower-case hexadecimal digits.
func (s Set) Version() string {
	return fmt.Sprintf("%016x%016x%016x%016x", s.sum[3], s.sum[2], s.sum[1], s.sum[0])
}

func digest(n Name, h Hash) [4]uint64 {
	var b bytes.Buffer
	b.WriteString(n.TypeURL)
	b.WriteByte(0)
	b.WriteString(n.Name)
	b.WriteByte(0)
	b.Write(h[:])
	d := sha256.Sum256(b.Bytes())
	var w [4]uint64
	for i := range w {
		for j := range 8 {
			w[i] |= uint64(d[i*8+j]) << (8 * j)
		}
	}
	return w
}
