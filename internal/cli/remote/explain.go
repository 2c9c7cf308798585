package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// ErrUnreachable means that the API server is unreachable or cannot serve requests.
var ErrUnreachable = errors.New("the API server is unavailable")

// Explain wraps an API error with its likely cause, such as a missing RBAC permission or an outage.
// The verb, resource and namespace describe the failed request.
func (i *Installation) Explain(err error, verb, resource, namespace string) error {
	var transport *url.Error
	var network net.Error
	switch {
	case apierrors.IsForbidden(err):
		return fmt.Errorf("you need permission to %s %s in namespace %s (check with: kubectl auth can-i %s %s -n %s): %w",
			verb, resource, namespace, verb, resource, namespace, err)
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("the API server at %s rejected your credentials; check whether those in your kubeconfig have expired: %w", i.c.Client.Host, err)
	case errors.Is(err, context.Canceled):
		return err
	case errors.As(err, &transport), errors.As(err, &network), errors.Is(err, context.DeadlineExceeded), apierrors.IsServiceUnavailable(err), apierrors.IsTimeout(err):
		return fmt.Errorf("%w at %s, so the cluster cannot be queried; proxies keep serving their current configuration: %w", ErrUnreachable, i.c.Client.Host, err)
	case apierrors.IsInternalError(err), apierrors.IsServerTimeout(err), apierrors.IsTooManyRequests(err): // typically an etcd outage
		return fmt.Errorf("%w at %s because of a server error, so the cluster cannot be queried; proxies keep serving their current configuration: %w", ErrUnreachable, i.c.Client.Host, err)
	}
	return fmt.Errorf("%s %s in %s: %w", verb, resource, i.Location(), err)
}
