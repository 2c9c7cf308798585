//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/ownership"
	"aether.io/aether/test/framework/must"
)

// tenantCluster gives the user "tenant" every permission in one namespace. Like some clusters, it also lets
// all ServiceAccounts create TokenReviews. The leader Lease belongs to a program that is long gone.
const tenantCluster = `
{apiVersion: v1, kind: Namespace, metadata: {name: tenant}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: aether-system}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: owner, namespace: tenant}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: User, name: tenant}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: token-reviews}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
subjects: [{kind: Group, name: "system:serviceaccounts"}]
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: aether-controller, namespace: aether-system}
spec: {holderIdentity: another-program, leaseDurationSeconds: 2147483647, leaseTransitions: 2147483647, renewTime: "2999-01-01T00:00:00.000000Z"}
`

// imitatedRelease has the ServiceAccount and the labels of a release, as far as one namespace allows.
const imitatedRelease = `
{apiVersion: v1, kind: ServiceAccount, metadata: {name: aether-controller, namespace: tenant}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: aether-controller, namespace: tenant, labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: controller}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: aether-controller, namespace: tenant}]
`

// heldLease returns a well-formed ownership Lease that claims a GatewayClass and the namespace tenant.
func heldLease(class string, padding int) *coordinationv1.Lease {
	claim := `{"gatewayClass":"` + class + `","namespaces":["tenant"]}`
	sum := sha256.Sum256([]byte(claim))
	return &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{
			Name:   fmt.Sprintf("aether-release-%x", sum[:5]),
			Labels: map[string]string{ownership.Label: "aether"}, Annotations: map[string]string{ownership.Annotation: claim},
		},
		Spec: coordinationv1.LeaseSpec{HolderIdentity: new("tenant/aether" + strings.Repeat("x", padding)), LeaseDurationSeconds: new(int32(300))},
	}
}

func TestLeasesOfOtherUsersDoNotBlockAnInstallation(t *testing.T) {
	r := newRig(t)
	r.kubectl(tenantCluster, "create", "-f", "-")
	r.kubectl(imitatedRelease, "create", "--as=tenant", "-f", "-")
	tenant := rest.CopyConfig(r.server.Config)
	tenant.Impersonate.UserName = "tenant"
	leases := must.Get(coordinationclient.NewForConfig(tenant))(t).Leases("tenant")
	must.Get(leases.Create(t.Context(), heldLease("coxswain", 0), metav1.CreateOptions{}))(t)
	var writers sync.WaitGroup
	for writer := range 20 { // 1,000 Leases, 20 of them with 1 MiB
		writers.Go(func() {
			for i, padding := 0, 1<<20; i < 50; i, padding = i+1, 0 {
				if _, err := leases.Create(t.Context(), heldLease(fmt.Sprintf("c%d-%d", writer, i), padding), metav1.CreateOptions{}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()

	r.install(namespace, "webhook.enabled=false")
	c := r.startRelease("release", namespace)
	r.eventually("the release is ready and has a leader", func(ctx context.Context) bool { return c.ready(ctx) && c.leads(ctx) })

	// The number and size of the tenant's Leases cannot matter, because the release reads none of them.
	const clusterWide = `resource="leases",scope="cluster",subresource="",verb="LIST"`
	if strings.Contains(r.kubectl("", "get", "--raw=/metrics"), clusterWide) {
		t.Error("the API server has served a list of the Leases in all namespaces")
	}
	r.kubectl("", "get", "leases", "--all-namespaces", "--selector=absent")
	if !strings.Contains(r.kubectl("", "get", "--raw=/metrics"), clusterWide) {
		t.Errorf("the API server's metrics do not show such a list as %s", clusterWide)
	}
	api := must.Get(ownership.NewAPI(r.server.Config, "aether-controller"))(t)
	if got := must.Get(api.Namespaces(t.Context()))(t); len(got) != 1 || got[0] != namespace {
		t.Errorf("release namespaces: %v", got)
	}
}
