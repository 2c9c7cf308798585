package ownership

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
)

// Any user with access to one namespace can create labeled Leases, so everything read is bounded.
const (
	maxLeases       = 5000    // with the label
	maxEntries      = 500     // well-formed and unexpired
	maxPerNamespace = 8       // a release has one Lease, or a few during upgrades
	maxAnnotation   = 8 << 10 // bytes; 65 namespaces of 63 characters take 4.3 KiB
	maxDuration     = 5 * time.Minute
)

type leaseID struct {
	namespace, name string
	uid             types.UID
}

// observation records, by the local clock, when a Lease last changed. Expiry is measured from that
// time, so clock skew between releases does not matter.
type observation struct {
	resourceVersion string
	at              time.Time
	renewed         bool // false until this process has seen the Lease change
}

// listing is the result of reading all ownership Leases.
type listing struct {
	own     *coordinationv1.Lease // for this replica's claim; nil if it does not exist
	entries []entry               // own, then all other valid and unexpired Leases
	expired []metav1.ObjectMeta   // in the release namespace
}

// list reads and validates all ownership Leases. On error, it still returns own if it was found.
func (c *Claim) list(ctx context.Context) (listing, error) {
	var out listing
	now, ownName, total := time.Now(), c.c.Watches.name(), 0
	seen, byNamespace := map[leaseID]observation{}, map[string][]entry{}
	err := c.c.Store.List(ctx, func(page []coordinationv1.Lease) error {
		for i := range page {
			l := &page[i]
			e, valid := toEntry(l)
			if l.Namespace == c.c.Namespace && l.Name == ownName { // reuse it even if it expired or was edited
				e.Watches = c.c.Watches
				out.own, out.entries = l.DeepCopy(), []entry{e}
				continue
			}
			if !valid {
				continue
			}
			id := leaseID{l.Namespace, l.Name, l.UID}
			last, known := c.seen[id]
			if !known || last.resourceVersion != l.ResourceVersion {
				last = observation{l.ResourceVersion, now, known}
			}
			seen[id], e.Renewed = last, last.renewed
			if now.Sub(last.at) <= duration(l) {
				byNamespace[l.Namespace] = oldest(append(byNamespace[l.Namespace], e))
			} else if l.Namespace == c.c.Namespace {
				out.expired = append(out.expired, metav1.ObjectMeta{Namespace: l.Namespace, Name: l.Name, UID: l.UID, ResourceVersion: l.ResourceVersion})
			}
		}
		total += len(page)
		return checkLimits(total, byNamespace)
	})
	if err != nil {
		return out, fmt.Errorf("list ownership Leases: %w", err)
	}
	c.seen = seen
	for _, namespace := range slices.Sorted(maps.Keys(byNamespace)) {
		for _, e := range byNamespace[namespace] {
			if ok, err := c.authorized(ctx, e); err != nil {
				return out, err
			} else if ok {
				out.entries = append(out.entries, e)
			}
		}
	}
	return out, nil
}

// oldest returns up to maxPerNamespace entries, oldest first.
func oldest(entries []entry) []entry {
	slices.SortStableFunc(entries, func(a, b entry) int { return a.Since.Compare(b.Since) })
	return entries[:min(len(entries), maxPerNamespace)]
}

func checkLimits(leases int, byNamespace map[string][]entry) error {
	entries := 0
	for _, list := range byNamespace {
		entries += len(list)
	}
	switch {
	case leases > maxLeases:
		return fmt.Errorf("more than %d Leases have the label %s", maxLeases, Label)
	case entries > maxEntries:
		return fmt.Errorf("more than %d Leases claim to belong to a release", maxEntries)
	}
	return nil
}

// toEntry parses a Lease. Its name must match its annotation, so that nobody can gain precedence
// by adding the label to an old, unrelated Lease.
func toEntry(l *coordinationv1.Lease) (e entry, valid bool) {
	e = entry{Namespace: l.Namespace, Release: l.Labels[Label], Name: l.Name, Holds: isHeld(l), Since: l.CreationTimestamp.Time}
	text := l.Annotations[Annotation]
	if len(text) > maxAnnotation || l.Name != nameOf(text) {
		return e, false
	}
	var err error
	e.Watches, err = parse(text)
	return e, err == nil && e.Watches.Class != "" && e.Watches.has(item{namespace: l.Namespace})
}

// duration returns how long a Lease stays valid after a renewal.
func duration(l *coordinationv1.Lease) time.Duration {
	seconds := ptr.Deref(l.Spec.LeaseDurationSeconds, int32(leaseDuration/time.Second))
	return min(time.Duration(max(seconds, 1))*time.Second, maxDuration)
}
