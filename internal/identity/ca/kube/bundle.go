package kube

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

// ErrNotManaged means that another owner's ConfigMap has the bundle's name but different content.
var ErrNotManaged = errors.New("the ConfigMap was not created by Aether")

// Bundle is a ca.Publisher that maintains a trust bundle ConfigMap in every namespace that needs one,
// and reverts changes made by others.
type Bundle struct {
	client     coreclient.CoreV1Interface
	home       string
	namespaces func() []string
	obsolete   func() []string
	onProblems func(map[string]error)

	mu       sync.Mutex       // guards problems
	problems map[string]error // as last passed to onProblems
}

// BundleConfig configures a Bundle.
type BundleConfig struct {
	Client             *rest.Config    // required; needs RBAC permissions to get, create, patch and delete ConfigMaps
	ReleaseNamespace   string          // optional namespace in which the ConfigMap is overwritten regardless of its owner
	Namespaces         func() []string // required; returns the namespaces that need the bundle
	ObsoleteNamespaces func() []string // optional; returns the namespaces to remove the bundle from
	// OnProblems, if set, receives by namespace why a ConfigMap outside the release namespace cannot be
	// maintained: ErrNotManaged, or the API server's refusal. It is called only when they change, and must
	// not modify the map.
	OnProblems func(map[string]error)
}

// NewBundle validates c and returns a Bundle. It does not contact the API server.
func NewBundle(c BundleConfig) (*Bundle, error) {
	if c.Namespaces == nil {
		return nil, errors.New("trust bundle: a Namespaces function is required")
	}
	if c.ObsoleteNamespaces == nil {
		c.ObsoleteNamespaces = func() []string { return nil }
	}
	if c.OnProblems == nil {
		c.OnProblems = func(map[string]error) {}
	}
	client, err := newClient(c.Client)
	if err != nil {
		return nil, err
	}
	return &Bundle{client: client, home: c.ReleaseNamespace, namespaces: c.Namespaces, obsolete: c.ObsoleteNamespaces, onProblems: c.OnProblems}, nil
}

// Publish implements ca.Publisher. It does not write ConfigMaps that are up to date or belong to
// another owner, and ignores terminating namespaces. A refusal outside the release namespace goes to
// OnProblems and is no error, because a tenant can cause it.
func (b *Bundle) Publish(ctx context.Context, roots svid.Bundle) error {
	want := string(roots.PEM())
	var errs []error
	problems := map[string]error{}
	record := func(ns string, err error) {
		switch {
		case err == nil:
		case ns != b.home && isRefusal(err):
			problems[ns] = err
		default:
			errs = append(errs, err)
		}
	}
	for _, ns := range slices.Compact(slices.Sorted(slices.Values(b.namespaces()))) {
		record(ns, b.publish(ctx, ns, want))
	}
	for _, ns := range b.obsolete() {
		record(ns, b.remove(ctx, ns))
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	b.report(problems)
	return errors.Join(errs...)
}

// StaleNamespaces returns the namespaces with a problem, whose pods may never mount the current roots.
func (b *Bundle) StaleNamespaces() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.problems))
}

// errRead marks the failure to read a ConfigMap.
var errRead = errors.New("read ConfigMap")

// isRefusal reports whether an error is specific to its namespace. Quota and admission can fail a write
// with any status or a timeout, but only RBAC rejects a read.
func isRefusal(err error) bool { return !errors.Is(err, errRead) || apierrors.IsForbidden(err) }

// publish writes the bundle to one namespace.
func (b *Bundle) publish(ctx context.Context, ns, want string) error {
	client := b.client.ConfigMaps(ns)
	apply := coreac.ConfigMap(BundleName, ns).WithLabels(map[string]string{managedByLabel: fieldManager}).WithData(map[string]string{BundleKey: want})
	now, err := client.Get(ctx, BundleName, metav1.GetOptions{})
	missing := apierrors.IsNotFound(err)
	switch {
	case missing: // apply without force, so that a concurrently created ConfigMap is not taken over
	case err != nil:
		return fmt.Errorf("%w %s/%s: %w", errRead, ns, BundleName, err)
	case now.Data[BundleKey] == want && (hasManagedLabel(now) || !isManaged(now)):
		return nil
	case ns != b.home && !isManaged(now):
		return ErrNotManaged
	default:
		apply.WithUID(now.UID)
	}
	_, err = client.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: fieldManager, Force: !missing})
	if err != nil && !isNamespaceGone(err) {
		return fmt.Errorf("write ConfigMap %s/%s: %w", ns, BundleName, err)
	}
	return nil
}

// isManaged reports whether a ConfigMap has the controller's managed-by label or any field owned by
// its field manager. To take it over, another writer must replace the content and remove the label at
// the same time.
func isManaged(m *corev1.ConfigMap) bool {
	return hasManagedLabel(m) || slices.ContainsFunc(m.ManagedFields, func(f metav1.ManagedFieldsEntry) bool { return f.Manager == fieldManager })
}

func hasManagedLabel(m *corev1.ConfigMap) bool { return m.Labels[managedByLabel] == fieldManager }

func (b *Bundle) report(problems map[string]error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !maps.EqualFunc(problems, b.problems, func(x, y error) bool { return x.Error() == y.Error() }) {
		b.problems = problems
		b.onProblems(problems)
	}
}

// isNamespaceGone reports whether a write failed because the namespace is terminating or deleted.
func isNamespaceGone(err error) bool {
	return apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) || apierrors.IsNotFound(err)
}

// remove deletes the bundle ConfigMap from a namespace if it has the controller's managed-by label.
func (b *Bundle) remove(ctx context.Context, ns string) error {
	client := b.client.ConfigMaps(ns)
	now, err := client.Get(ctx, BundleName, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("%w %s/%s: %w", errRead, ns, BundleName, err)
	case !hasManagedLabel(now):
		return nil
	}
	err = client.Delete(ctx, BundleName, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &now.UID}})
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) { // if it was replaced, the next Publish checks again
		return nil
	}
	return fmt.Errorf("remove ConfigMap %s/%s: %w", ns, BundleName, err)
}
