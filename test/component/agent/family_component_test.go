//go:build component

package agent_test

import (
	"errors"
	"net/netip"
	"syscall"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// ipv6Pods enrolls two running pods, which the agent finds by their addresses. The node's first IPv6 pod
// changes the cluster that all pods share.
func (r *rig) ipv6Pods(t *testing.T) {
	stop := r.sustain(t, r.meshed)
	single, dual := r.newPodWith(netns.IPv6Only), r.newPodWith(netns.DualStack)
	r.cluster.schedule("single", running(single))
	r.cluster.schedule("dual", func(w *meshv1.Workload) { w.Ips = []string{dual.IPv6.String(), dual.IP.String()} })
	r.awaitReason(t, "single", mesh.ReasonEnrolledWhileRunning)
	r.awaitReason(t, "dual", mesh.ReasonEnrolledWhileRunning)
	stop()

	dual6 := netip.AddrPortFrom(dual.IPv6, appPort).String()
	r.await(t, "strict mode", func() error {
		return errors.Join(strict(single), strict(dual), expect(errors.Is(plaintext(dual6), syscall.ECONNREFUSED), true))
	})
	r.await(t, "calls over both families", func() error {
		return errors.Join(
			callAs("single", clientIn(single, false), dual6),
			callAs("dual", clientIn(dual, false), addressOf(single, appPort)),
			callAs("client", clientIn(r.client, false), addressOf(dual, appPort)),
		)
	})
	must.NoError(t, plaintext(addressOf(single, probePort))) // from the pod's default gateway
}
