package bootstrap

import (
	"context"
	"fmt"

	"aether.io/aether/internal/identity/svid"
)

// Gateways looks up dedicated Gateways.
type Gateways interface {
	// HasAccount reports whether account is the ServiceAccount ({gateway}-{class}) of a dedicated
	// Gateway that this controller manages in the namespace.
	HasAccount(namespace, account string) bool
}

// Owners verifies pod ownership.
type Owners interface {
	// Owned returns nil if the workload's pod is a proxy of the dedicated Gateway whose ServiceAccount
	// it uses, and svid.ErrNotAllowed if it is not. Any other error means that ownership could not be
	// determined.
	Owned(ctx context.Context, w svid.Workload) error
}

// AllowList allows SVIDs for the release's shared proxies and for the proxies of existing dedicated
// Gateways.
type AllowList struct {
	ReleaseNamespace string
	Gateways         Gateways // nil if there are no dedicated Gateways
	// Owners verifies that a pod belongs to its dedicated Gateway. If nil, as in standalone mode,
	// using the Gateway's ServiceAccount is sufficient.
	Owners Owners
}

// Allow implements Allower. It never allows the controller's own ID, even if a Gateway's
// ServiceAccount has that name, because the holder could impersonate the controller.
func (l AllowList) Allow(ctx context.Context, w svid.Workload) error {
	release := w.Namespace == l.ReleaseNamespace
	switch {
	case release && w.ServiceAccount == svid.ControllerAccount:
		return fmt.Errorf("%w: the ServiceAccount is reserved for the controller", svid.ErrNotAllowed)
	case release && w.ServiceAccount == svid.SharedProxyAccount:
		return nil
	case l.Gateways != nil && l.Gateways.HasAccount(w.Namespace, w.ServiceAccount):
		if l.Owners == nil {
			return nil
		}
		return l.Owners.Owned(ctx, w)
	}
	return fmt.Errorf("%w: the ServiceAccount belongs to neither the shared proxies nor an existing dedicated Gateway", svid.ErrNotAllowed)
}
