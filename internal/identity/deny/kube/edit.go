package kube

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"

	"aether.io/aether/internal/identity/deny"
)

const fieldManager = "aetherctl"

// RequestError is a failed request for the ConfigMap.
type RequestError struct {
	Verb string // the RBAC verb that the request needs
	Err  error
}

func (e *RequestError) Error() string {
	return e.Verb + " ConfigMap " + deny.ConfigMapName + ": " + e.Err.Error()
}

func (e *RequestError) Unwrap() error { return e.Err }

// Read returns the ConfigMap, or nil if it does not exist. Its errors are of type [*RequestError].
func Read(ctx context.Context, maps coreclient.ConfigMapInterface) (*corev1.ConfigMap, error) {
	m, err := maps.Get(ctx, deny.ConfigMapName, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil //nolint:nilnil // a missing ConfigMap is an empty list
	case err != nil:
		return nil, &RequestError{"get", err}
	}
	return m, nil
}

// Edit passes the ConfigMap's data to change, and stores it if change returns true. It creates the
// ConfigMap if necessary. If another writer comes first, Edit starts again, so that no entry is lost. It
// returns the resulting ConfigMap. Its errors are of type [*RequestError].
func Edit(ctx context.Context, maps coreclient.ConfigMapInterface, change func(data map[string]string) bool) (m *corev1.ConfigMap, changed bool, err error) {
	raced := false
	attempts := wait.Backoff{Steps: 30, Duration: 20 * time.Millisecond, Factor: 1.1, Jitter: 2}
	err = retry.OnError(attempts, func(error) bool { return raced }, func() (err error) {
		raced = false
		if m, err = Read(ctx, maps); err != nil {
			return err
		}
		exists := m != nil
		if !exists {
			m = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: deny.ConfigMapName}}
		}
		if m.Data == nil {
			m.Data = map[string]string{}
		}
		switch changed = change(m.Data); {
		case !changed:
		case exists: // the resourceVersion makes the update conditional
			if m, err = maps.Update(ctx, m, metav1.UpdateOptions{FieldManager: fieldManager}); err != nil {
				raced = apierrors.IsConflict(err) || apierrors.IsNotFound(err)
				return &RequestError{"update", err}
			}
		default:
			if m, err = maps.Create(ctx, m, metav1.CreateOptions{FieldManager: fieldManager}); err != nil {
				raced = apierrors.IsAlreadyExists(err)
				return &RequestError{"create", err}
			}
		}
		return nil
	})
	return m, changed, err
}
