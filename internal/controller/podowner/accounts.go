package podowner

import (
	"context"
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/routing/key"
)

// Gateways lists dedicated Gateways.
type Gateways interface {
	DedicatedIn(namespace string) []*gatewayv1.Gateway
}

// Accounts matches ServiceAccounts and their pods to dedicated Gateways, for the bootstrap allow
// list.
type Accounts struct {
	Gateways Gateways
	Checker  *Checker // needed only by Owned
}

// HasAccount reports whether a dedicated Gateway in the namespace uses the ServiceAccount.
func (a Accounts) HasAccount(namespace, account string) bool {
	return len(a.gatewaysUsing(namespace, account)) > 0
}

// Owned returns nil if the workload's pod is a proxy of a dedicated Gateway. Its errors are those
// of [Checker.Check].
func (a Accounts) Owned(ctx context.Context, w svid.Workload) error {
	err := fmt.Errorf("%w: no live dedicated Gateway", svid.ErrNotAllowed)
	for _, gw := range a.gatewaysUsing(w.Namespace, w.ServiceAccount) {
		err = a.Checker.Check(ctx, w, Gateway{
			Name: key.Name{Namespace: gw.Namespace, Name: gw.Name}, Class: string(gw.Spec.GatewayClassName), UID: gw.UID,
		})
		if err == nil {
			return nil
		}
	}
	return err
}

// gatewaysUsing returns the dedicated Gateways whose proxies use a ServiceAccount. There are
// several only if their generated names collide, and then only one owns the Deployment.
func (a Accounts) gatewaysUsing(namespace, account string) []*gatewayv1.Gateway {
	return slices.DeleteFunc(a.Gateways.DedicatedIn(namespace), func(gw *gatewayv1.Gateway) bool {
		name, err := svid.DedicatedAccount(gw.Name, string(gw.Spec.GatewayClassName))
		return err != nil || name != account
	})
}
