package ownership

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// entry is a parsed ownership Lease.
type entry struct {
	Namespace string // identifies the release
	Release   string
	Name      string // Lease name
	Watches   Watches
	Holds     bool      // the Lease has a holder, so the release is active
	Renewed   bool      // this process has seen a renewal
	Since     time.Time // creation time of the Lease
}

// precedes reports whether e takes precedence: an active release over a waiting one, and otherwise
// the older Lease.
func (e entry) precedes(other entry) bool {
	if e.Holds != other.Holds {
		return e.Holds
	}
	return cmp.Or(e.Since.Compare(other.Since), cmp.Compare(e.Namespace, other.Namespace)) < 0
}

// conflict is another release's Lease and the items that it denies this release.
type conflict struct {
	entry
	items []item
}

// winners returns the Leases that take precedence over the release in namespace for some item in
// watches. Any Lease of that release can win an item, so an upgrade keeps what the release owns.
func winners(all []entry, namespace string, watches Watches) []conflict {
	// A release that waits for an active one reserves nothing.
	contenders := slices.DeleteFunc(slices.Clone(all), func(e entry) bool {
		return !e.Holds && slices.ContainsFunc(all, func(active entry) bool {
			return active.Holds && active.Namespace != e.Namespace && len(common(active.Watches, e.Watches)) > 0
		})
	})
	return conflicts(contenders, namespace, watches, func(other entry, i item) bool {
		return !slices.ContainsFunc(all, func(own entry) bool {
			return own.Namespace == namespace && own.Watches.has(i) && own.precedes(other)
		})
	})
}

// conflicts returns the Leases of other releases with the shared items for which wins is true.
func conflicts(all []entry, namespace string, watches Watches, wins func(entry, item) bool) []conflict {
	var out []conflict
	for _, other := range all {
		items := slices.DeleteFunc(common(watches, other.Watches), func(i item) bool { return !wins(other, i) })
		if other.Namespace != namespace && len(items) > 0 {
			out = append(out, conflict{other, items})
		}
	}
	return out
}

// overlapError describes conflicts for the user. It returns nil if there are none.
func overlapError(list []conflict) error {
	if len(list) == 0 {
		return nil
	}
	var parts []string
	for _, c := range list {
		parts = append(parts, fmt.Sprintf("release %s of namespace %s has claimed %s since %s (Lease %s/%s)",
			c.Release, c.Namespace, names(c.items), c.Since.UTC().Format(time.RFC3339), c.Namespace, c.Name))
	}
	return fmt.Errorf("this release overlaps another Aether release: %s; give each release its own gatewayClass.name and watchNamespaces", strings.Join(parts, "; "))
}
