//go:build cluster && long

package kubernetes_test

import (
	"context"
	"slices"
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/test/bench/kube"
	benchrig "aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/wait"
)

const (
	ourController    = "config.aether.io/gateway-controller"
	burstSize        = 1000 // routes created in one burst
	maxGatewayWrites = 200  // limit on status writes to their Gateway
)

func TestLongStatusWritesAreCoalescedAndPreserveOtherControllers(t *testing.T) {
	r := system(t)
	b, err := kube.CreateAtOnce(t.Context(), r, burstSize)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%+v", b)
	if b.GatewayWrites == 0 || b.GatewayWrites > maxGatewayWrites {
		t.Errorf("the Gateway's status was written %d times for %d routes, want at most %d", b.GatewayWrites, burstSize, maxGatewayWrites)
	}
	if b.RouteWrites < burstSize || b.RouteWrites > 2*burstSize {
		t.Errorf("statuses of %d routes were written %d times", burstSize, b.RouteWrites)
	}
	if b.Foreign != 0 {
		t.Errorf("%d writes to statuses of another controller's objects", b.Foreign)
	}

	// If another controller removes Aether's status entry, Aether restores it and keeps the other
	// controller's entry.
	route := &gatewayv1.HTTPRoute{}
	const name = "burst-r7"
	read := func(ctx context.Context) []string {
		if err := r.API.Get(ctx, benchrig.Namespace, name, route); err != nil {
			return nil
		}
		var of []string
		for _, p := range route.Status.Parents {
			of = append(of, string(p.ControllerName))
		}
		return of
	}
	read(t.Context())
	theirs := route.Status.Parents[0]
	theirs.ControllerName = "example.com/controller"
	route.Status.Parents = []gatewayv1.RouteParentStatus{theirs}
	if err := r.API.PutStatus(t.Context(), route); err != nil {
		t.Fatal(err)
	}
	wait.ForContext(t, "the route's status has the entries of both controllers", func(ctx context.Context) error {
		of := read(ctx)
		return wait.Expect(slices.Contains(of, ourController) && slices.Contains(of, "example.com/controller"), "got %v", of)
	}, wait.Timeout(waitTimeout))
}
