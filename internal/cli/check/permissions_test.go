package check

import (
	"slices"
	"testing"

	"aether.io/aether/internal/identity/svid"
)

func TestPermissionsFollowTheChartsVersion(t *testing.T) {
	current := plannedSettings("system", Plan{WatchNamespaces: []string{"shop"}})
	older := current
	older.withoutIngress = true
	for _, p := range []permission{
		{account: svid.ControllerAccount, verb: "watch", resource: "ingressclasses.networking.k8s.io"},
		{account: svid.ControllerAccount, namespace: "system", verb: "watch", resource: "ingresses.networking.k8s.io"},
		{account: svid.ControllerAccount, namespace: "system", verb: "update", resource: "ingresses.networking.k8s.io/status"},
		{account: svid.ControllerAccount, namespace: "system", verb: "list", resource: "ingressparameters.config.aether.io"},
		{account: svid.ControllerAccount, namespace: "system", verb: "list", resource: "egresspolicies.config.aether.io"},
		{account: svid.ControllerAccount, namespace: "system", verb: "update", resource: "egresspolicies.config.aether.io/status"},
	} {
		if !slices.Contains(releasePermissions(current), p) || slices.Contains(releasePermissions(older), p) {
			t.Errorf("only the current chart must need %+v", p)
		}
	}
}
