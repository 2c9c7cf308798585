// Package deny defines the denial list: the SPIFFE IDs, pods and SVIDs that discovery servers reject. It
// converts the list from the data of its ConfigMap, and to and from its wire message.
//
// The package is stateless and does no I/O.
package deny

import (
	"fmt"
	"slices"

	discoveryv1 "aether.io/aether/api/discovery/v1"
)

// ResourceName is the name of the DenialList resource in the Trust scope.
const ResourceName = "denial-list"

// List is an immutable set of targets. The zero value denies nothing.
type List struct{ targets map[Target]struct{} }

// NewList returns the list of the given targets.
func NewList(targets ...Target) List {
	l := List{targets: make(map[Target]struct{}, len(targets))}
	for _, t := range targets {
		l.targets[t] = struct{}{}
	}
	return l
}

// Len returns the number of distinct targets.
func (l List) Len() int { return len(l.targets) }

// Has reports whether the list contains t.
func (l List) Has(t Target) bool {
	_, has := l.targets[t]
	return has
}

// Match returns the broadest target that denies c, or false if c is not denied.
func (l List) Match(c Client) (Target, bool) {
	for _, t := range c.targets() {
		if l.Has(t) {
			return t, true
		}
	}
	return Target{}, false
}

// Proto returns the wire form of the list. Equal lists have equal messages.
func (l List) Proto() *discoveryv1.DenialList {
	values := map[Kind][]string{}
	for t := range l.targets {
		values[t.Kind] = append(values[t.Kind], t.Value)
	}
	for _, list := range values {
		slices.Sort(list)
	}
	return &discoveryv1.DenialList{SpiffeIds: values[SPIFFEID], PodUids: values[PodUID], Serials: values[Serial]}
}

// FromProto converts a wire message. If it has invalid values, FromProto returns the list of the valid
// ones, and an error that names the first invalid one.
func FromProto(m *discoveryv1.DenialList) (list List, invalid error) {
	var targets []Target
	for _, value := range slices.Concat(m.GetSpiffeIds(), m.GetPodUids(), m.GetSerials()) {
		if t, err := ParseTarget(value); err == nil {
			targets = append(targets, t)
		} else if invalid == nil {
			invalid = fmt.Errorf("denial list: %w", err)
		}
	}
	return NewList(targets...), invalid
}
