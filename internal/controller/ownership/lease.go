package ownership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

const (
	// Label marks an ownership Lease. Its value is the release name.
	Label = "config.aether.io/release"
	// Annotation holds the release's Watches as JSON.
	Annotation = "config.aether.io/watches"
)

// reconcile renews the release's Lease and decides whether the release is active. It lists again
// after acquiring the Lease, so if two releases acquire at once, at least one sees the other.
func (c *Claim) reconcile(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	for range maxSteps {
		all, err := c.list(limited)
		if err != nil {
			if all.own != nil { // no decision is possible, but the Lease must not expire, even after a timeout
				err = errors.Join(err, c.renew(ctx, all.own))
			}
			return err
		}
		if again, err := c.step(limited, all); err != nil || !again {
			return err
		}
	}
	return fmt.Errorf("ownership Lease %s/%s keeps changing", c.c.Namespace, c.c.Watches.name())
}

// step acts on one list of Leases, and reports whether another list is needed.
func (c *Claim) step(ctx context.Context, all listing) (again bool, err error) {
	held := all.own != nil && isHeld(all.own)
	c.acquiring = c.acquiring || !held
	if all.own == nil {
		l := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: c.c.Namespace, Name: c.c.Watches.name()}}
		if err := c.c.Store.Create(ctx, c.renewed(l, false)); err != nil && !apierrors.IsAlreadyExists(err) {
			return false, fmt.Errorf("create ownership Lease %s/%s: %w", l.Namespace, l.Name, err)
		}
		return true, nil
	}
	if !c.acquiring {
		// An active release yields only to a Lease that it has seen renewed. Otherwise every restart
		// would wait a full lease duration for a Lease that expired long ago.
		all.entries = slices.DeleteFunc(all.entries, func(e entry) bool { return !e.Renewed && e.Namespace != c.c.Namespace })
	}
	overlap := overlapError(winners(all.entries, c.c.Namespace, c.c.Watches))
	wins := overlap == nil
	if wins && held && c.acquiring {
		// Another release may have acquired its Lease at the same time. Keep this one, which has
		// precedence, but stay inactive until the other release notices and yields.
		overlap = overlapError(conflicts(all.entries, c.c.Namespace, c.c.Watches, func(other entry, _ item) bool { return other.Holds }))
	}
	if overlap != nil || held {
		c.acquiring = c.acquiring && overlap != nil
		c.setWaiting(overlap) // a release that lost must stop before it gives up the Lease
	}
	if wins == held {
		return false, errors.Join(c.renew(ctx, all.own), c.deleteExpired(ctx, all.expired))
	}
	err = c.c.Store.Update(ctx, c.renewed(all.own, wins))
	if err != nil && !apierrors.IsConflict(err) {
		return false, fmt.Errorf("change the holder of Lease %s/%s: %w", all.own.Namespace, all.own.Name, err)
	}
	return wins || err != nil, nil
}

func isHeld(l *coordinationv1.Lease) bool { return ptr.Deref(l.Spec.HolderIdentity, "") != "" }

// renewed returns a copy of l with the current time, this release's claim, and a holder if hold is set.
func (c *Claim) renewed(l *coordinationv1.Lease, hold bool) *coordinationv1.Lease {
	l = l.DeepCopy()
	metav1.SetMetaDataLabel(&l.ObjectMeta, Label, c.c.Release)
	metav1.SetMetaDataAnnotation(&l.ObjectMeta, Annotation, c.c.Watches.encode())
	l.Spec.RenewTime, l.Spec.LeaseDurationSeconds = new(metav1.NowMicro()), new(int32(leaseDuration/time.Second))
	if !hold {
		l.Spec.HolderIdentity, l.Spec.AcquireTime = nil, nil
	} else if !isHeld(l) {
		l.Spec.HolderIdentity, l.Spec.AcquireTime = new(c.c.Namespace+"/"+c.c.Release), l.Spec.RenewTime
	}
	return l
}

// renew extends a Lease without changing its holder. A conflict means that another replica did so.
func (c *Claim) renew(ctx context.Context, l *coordinationv1.Lease) error {
	if err := c.c.Store.Update(ctx, c.renewed(l, isHeld(l))); err != nil && !apierrors.IsConflict(err) {
		return fmt.Errorf("renew Lease %s/%s: %w", l.Namespace, l.Name, err)
	}
	return nil
}

// deleteExpired deletes the Leases of this release's earlier claims.
func (c *Claim) deleteExpired(ctx context.Context, expired []metav1.ObjectMeta) error {
	for _, m := range expired {
		if err := c.c.Store.Delete(ctx, &coordinationv1.Lease{ObjectMeta: m}); err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			return fmt.Errorf("delete expired Lease %s/%s: %w", m.Namespace, m.Name, err)
		}
	}
	return nil
}
