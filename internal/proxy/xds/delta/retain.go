package delta

import (
	"maps"
	"slices"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// retainScopes postpones the removal of scopes that only draining connections can look up.
//
// When a route table switches between one scope and one scope per host, its listener looks up
// different scopes. Connections on the old filter chain still use the old ones. Without them, requests
// would get a 404 or fall back to another host's routes. New connections cannot reach a retained
// scope.
//
// Other scopes are removed immediately: either a listener would keep serving them, or their table no
// longer exists.
func (b *Tracker) retainScopes() {
	s := &b.kinds[kind.Scopes]
	if len(s.removals) == 0 {
		return
	}
	wanted := b.lookupMatcher(func(e *entry) *resource.Resource { return e.want })
	for n := range s.removals {
		own, other := kind.LookupKeys(n)
		if _, over := s.released[n]; over || own == nil || wanted(own) || !wanted(other) {
			continue
		}
		s.retained[n] = struct{}{}
		delete(s.removals, n)
	}
}

// lookupMatcher returns a function that reports whether any listener contains a scope lookup key. pick selects
// the version of each listener to check. Results are cached, because a table's scopes share one key.
func (b *Tracker) lookupMatcher(pick func(*entry) *resource.Resource) func(key []byte) bool {
	known := map[string]bool{}
	return func(key []byte) bool {
		is, ok := known[string(key)]
		if ok {
			return is
		}
		for _, e := range b.kinds[kind.Listeners].entries {
			if r := pick(e); r != nil && kind.Mentions(r.Payload, [][]byte{key}) {
				is = true
				break
			}
		}
		known[string(key)] = is
		return is
	}
}

// reconsider requeues the retained scopes after a listener change, so that retainScopes evaluates them
// again.
func (b *Tracker) reconsider() {
	s := &b.kinds[kind.Scopes]
	for n := range s.retained {
		s.touch(n, false)
	}
	clear(s.retained)
}

// HasRetained reports whether any scopes are retained for draining connections.
func (b *Tracker) HasRetained() bool { return len(b.kinds[kind.Scopes].retained) > 0 }

// Retained returns the retained scopes, sorted. Pass them to Release after Envoy's drain time.
func (b *Tracker) Retained() []string { return slices.Sorted(maps.Keys(b.kinds[kind.Scopes].retained)) }

// Release queues the given scopes for removal if they are still retained. It skips scopes that a
// running listener can look up, which happens when Envoy rejected the listener's new version.
func (b *Tracker) Release(scopes []string) {
	s := &b.kinds[kind.Scopes]
	running := b.lookupMatcher((*entry).target)
	for _, n := range scopes {
		if _, ok := s.retained[n]; !ok {
			continue
		}
		if own, _ := kind.LookupKeys(n); running(own) {
			continue
		}
		delete(s.retained, n)
		s.released[n] = struct{}{}
		s.touch(n, false)
	}
}
