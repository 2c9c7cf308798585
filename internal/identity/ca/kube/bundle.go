package kube

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/identity/svid"
)

// Bundle is a ca.Publisher that maintains a trust bundle ConfigMap in every namespace that needs one,
// and reverts changes made by others.
type Bundle struct {
	client     coreclient.CoreV1Interface
	home       string
	namespaces func() []string
	obsolete   func() []string
	onConflict func([]string)

	mu        sync.Mutex // guards conflicts
	conflicts []string   // namespaces last passed to onConflict
}

// BundleConfig configures a Bundle.
type BundleConfig struct {
	Client             *rest.Config    // required; needs RBAC permissions to get, create, patch and delete ConfigMaps
	ReleaseNamespace   string          // optional namespace in which the ConfigMap is overwritten regardless of its owner
	Namespaces         func() []string // required; returns the namespaces that need the bundle
	ObsoleteNamespaces func() []string // optional; returns the namespaces to remove the bundle from
	// OnConflict, if set, receives the sorted namespaces in which another owner's ConfigMap has the
	// bundle's name but different content. It is called only when that list changes.
	OnConflict func(namespaces []string)
}

// NewBundle validates c and returns a Bundle. It does not contact the API server.
func NewBundle(c BundleConfig) (*Bundle, error) {
	if c.Namespaces == nil {
		return nil, errors.New("trust bundle: a Namespaces function is required")
	}
	if c.ObsoleteNamespaces == nil {
		c.ObsoleteNamespaces = func() []string { return nil }
	}
	if c.OnConflict == nil {
		c.OnConflict = func([]string) {}
	}
	client, err := newClient(c.Client)
	if err != nil {
		return nil, err
	}
	return &Bundle{client: client, home: c.ReleaseNamespace, namespaces: c.Namespaces, obsolete: c.ObsoleteNamespaces, onConflict: c.OnConflict}, nil
}

// Publish implements ca.Publisher. It does not write ConfigMaps that are up to date or belong to
// another owner. An error in one namespace does not affect the others, and terminating namespaces are
// ignored.
func (b *Bundle) Publish(ctx context.Context, roots svid.Bundle) error {
	want := string(roots.PEM())
	var errs []error
	var conflicts []string
	for _, ns := range slices.Compact(slices.Sorted(slices.Values(b.namespaces()))) {
		conflict, err := b.publish(ctx, ns, want)
		if err != nil {
			errs = append(errs, err)
		}
		if conflict {
			conflicts = append(conflicts, ns)
		}
	}
	b.reportConflicts(conflicts)
	for _, ns := range b.obsolete() {
		if err := b.remove(ctx, ns); err != nil {
			errs = append(errs, fmt.Errorf("remove ConfigMap %s/%s: %w", ns, BundleName, err))
		}
	}
	return errors.Join(errs...)
}

// publish writes the bundle to one namespace, or reports a conflict with another owner's ConfigMap.
func (b *Bundle) publish(ctx context.Context, ns, want string) (conflict bool, err error) {
	maps := b.client.ConfigMaps(ns)
	apply := coreac.ConfigMap(BundleName, ns).WithLabels(map[string]string{managedByLabel: fieldManager}).WithData(map[string]string{BundleKey: want})
	now, err := maps.Get(ctx, BundleName, metav1.GetOptions{})
	missing := apierrors.IsNotFound(err)
	switch {
	case missing: // apply without force, so that a concurrently created ConfigMap is not taken over
	case err != nil:
		return false, fmt.Errorf("read ConfigMap %s/%s: %w", ns, BundleName, err)
	case now.Data[BundleKey] == want && (hasManagedLabel(now) || !isManaged(now)):
		return false, nil
	case ns != b.home && !isManaged(now):
		return true, nil
	default:
		apply.WithUID(now.UID)
	}
	_, err = maps.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: fieldManager, Force: !missing})
	if err != nil && !isNamespaceGone(err) {
		return false, fmt.Errorf("write ConfigMap %s/%s: %w", ns, BundleName, err)
	}
	return false, nil
}

// isManaged reports whether a ConfigMap has the controller's managed-by label or any field owned by
// its field manager. To take it over, another writer must replace the content and remove the label at
// the same time.
func isManaged(m *corev1.ConfigMap) bool {
	return hasManagedLabel(m) || slices.ContainsFunc(m.ManagedFields, func(f metav1.ManagedFieldsEntry) bool { return f.Manager == fieldManager })
}

func hasManagedLabel(m *corev1.ConfigMap) bool { return m.Labels[managedByLabel] == fieldManager }

func (b *Bundle) reportConflicts(conflicts []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(conflicts, b.conflicts) {
		b.conflicts = conflicts
		b.onConflict(conflicts)
	}
}

// isNamespaceGone reports whether a write failed because the namespace is terminating or deleted.
func isNamespaceGone(err error) bool {
	return apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) || apierrors.IsNotFound(err)
}

// remove deletes the bundle ConfigMap from a namespace if it has the controller's managed-by label.
func (b *Bundle) remove(ctx context.Context, ns string) error {
	maps := b.client.ConfigMaps(ns)
	now, err := maps.Get(ctx, BundleName, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return err
	case !hasManagedLabel(now):
		return nil
	}
	err = maps.Delete(ctx, BundleName, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &now.UID}})
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) { // deleted or replaced; the next Publish checks again
		return nil
	}
	return err
}
