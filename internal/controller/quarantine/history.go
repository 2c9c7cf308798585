package quarantine

import (
	"slices"

	"aether.io/aether/internal/model/object"
)

// history lists an object's earlier versions, oldest first. A nil element means that the object did
// not exist.
//
// An object can change several times before proxies respond to the first change. The oldest version is
// known to be accepted, except after a restart. Later versions may not be.
type history []object.Object

// A long history retains its newest and its two oldest versions. After a restart the oldest is nil, so
// the second is the one that proxies most likely run.
const (
	maxVersions = 8
	oldestKept  = 2
)

// with returns a copy of h with old appended.
func (h history) with(old object.Object) history {
	out := append(slices.Clone(h), old)
	if len(out) > maxVersions {
		out = slices.Delete(out, oldestKept, oldestKept+1)
	}
	return out
}

// versions returns the versions that can serve as a fallback.
func (h history) versions() history {
	return slices.DeleteFunc(slices.Clone(h), func(o object.Object) bool { return o == nil })
}
