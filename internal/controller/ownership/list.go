package ownership

import (
	"context"
	"fmt"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
)

// Bounds on the Leases of a release namespace, which can have other writers.
const (
	maxPerNamespace = 20      // a release has one Lease, or a few during upgrades; each can be 1.5 MiB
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

// list reads and validates the ownership Leases of all releases. On error, it still returns own if it
// was found.
func (c *Claim) list(ctx context.Context) (listing, error) {
	var out listing
	switch own, err := c.c.Store.Get(ctx, c.c.Namespace, c.c.Watches.name()); {
	case err == nil: // reuse it even if it expired or was edited
		e, _ := toEntry(own)
		e.Watches = c.c.Watches
		out.own, out.entries = own, []entry{e}
	case !apierrors.IsNotFound(err):
		return out, fmt.Errorf("read the ownership Lease: %w", err)
	}
	namespaces, err := c.c.Store.Namespaces(ctx)
	if err != nil {
		return out, fmt.Errorf("find other releases: %w", err)
	}
	namespaces = append(namespaces, c.c.Namespace)
	slices.Sort(namespaces)
	seen := map[leaseID]observation{}
	for _, namespace := range slices.Compact(namespaces) {
		leases, err := c.c.Store.List(ctx, namespace)
		if err != nil {
			return out, fmt.Errorf("list the ownership Leases of namespace %s: %w", namespace, err)
		}
		for i := range leases {
			if err := c.add(ctx, &leases[i], &out, seen); err != nil {
				return out, err
			}
		}
	}
	c.seen = seen
	return out, nil
}

// add records a valid Lease of another claim in seen, and adds it to the listing.
func (c *Claim) add(ctx context.Context, l *coordinationv1.Lease, to *listing, seen map[leaseID]observation) error {
	e, valid := toEntry(l)
	if !valid || l.Namespace == c.c.Namespace && l.Name == c.c.Watches.name() {
		return nil
	}
	id := leaseID{l.Namespace, l.Name, l.UID}
	last, known := c.seen[id]
	if !known || last.resourceVersion != l.ResourceVersion {
		last = observation{l.ResourceVersion, time.Now(), known}
	}
	seen[id], e.Renewed = last, last.renewed
	if time.Since(last.at) > duration(l) {
		if l.Namespace == c.c.Namespace {
			to.expired = append(to.expired, metav1.ObjectMeta{Namespace: l.Namespace, Name: l.Name, UID: l.UID, ResourceVersion: l.ResourceVersion})
		}
		return nil
	}
	ok, err := c.authorized(ctx, e)
	if ok {
		to.entries = append(to.entries, e)
	}
	return err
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
