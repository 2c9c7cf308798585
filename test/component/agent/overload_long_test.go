//go:build component && long

package agent_test

import (
	"net/netip"
	"slices"
	"testing"

	"aether.io/aether/internal/envoy/bootstrap"
	podnetns "aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/memgroup"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
)

// newLimitedRig returns a node whose Envoy has a real memory limit, and its pod "noisy". It has both ends of each transfer.
func newLimitedRig(t *testing.T, receiveBufferKiB uint32) (*rig, *netns.Pod, memgroup.Group) {
	const memoryLimit = 256 << 20
	group := memgroup.New(t, memoryLimit)
	r, noisy := newNoisyRig(t, func(n *node) {
		n.config.MemoryLimit = memoryLimit
		n.config.ReceiveBufferKiB = receiveBufferKiB
		n.envoy = group.Wrap(t, programs.Envoy(t))
	})
	return r, noisy, group
}

// A fixed receive buffer bounds each download. This test needs cgroup v2, so only make kernel-test runs it.
func TestKernelMemoryOfADownload(t *testing.T) {
	const downloads, ends, limit = 10, 2, 512 << 10
	r, noisy, group := newLimitedRig(t, 320)
	via := flood.Transport(noisy.DialContext, false)
	if n := flood.Transfer(flood.SlowDownload).Start(t.Context(), via, "http://"+serviceAddress(), downloads, downloads); n != downloads {
		t.Fatalf("%d of %d downloads started", n, downloads)
	}
	each := group.SettledSockets(t) / downloads / ends
	t.Logf("%d KiB of socket memory at each end of a download", each>>10)
	if each > limit {
		t.Errorf("want at most %d KiB", limit>>10)
	}

	// On a kernel that cannot close sockets, the agent names them to Envoy by their cookies.
	envoy := envoyadmin.NewSocketClient(bootstrap.ShedSocket(r.config.AdminSocket))
	defer envoy.Close()
	listed := must.Get(envoy.List(t.Context()))(t).Sockets
	inPod := must.Get(sockdiag.List(must.Get(podnetns.At(noisy.Path))(t), []netip.Addr{noisy.IP}))(t)
	known := slices.DeleteFunc(inPod, func(s sockdiag.Socket) bool {
		return !slices.ContainsFunc(listed, func(e envoyadmin.Socket) bool { return e.Cookie == s.Cookie() })
	})
	if len(known) != 2*downloads {
		t.Errorf("Envoy lists %d sockets of the pod, want two for each download", len(known))
	}
}

// Only cgroup v2 charges for socket buffers, so make kernel-test repeats this test.
func TestLongSlowTransfersAreShed(t *testing.T) {
	const transfers = 1300 // ten times the number that gets the Envoy of 0.3.0 OOM-killed
	for name, tt := range map[string]struct {
		transfer   flood.Transfer
		http2, tcp bool
	}{
		"HTTP1 downloads":       {transfer: flood.SlowDownload},
		"HTTP1 uploads":         {transfer: flood.SlowUpload},
		"HTTP1 blocked uploads": {transfer: flood.BlockedUpload},
		"HTTP2 downloads":       {transfer: flood.SlowDownload, http2: true},
		"TCP downloads":         {transfer: flood.SlowDownload, tcp: true},
	} {
		t.Run(name, func(t *testing.T) {
			r, noisy, group := newLimitedRig(t, 0)
			address := serviceAddress()
			if tt.tcp {
				address = addressOf(r.web, probePort)
			}
			stop := r.sustain(t, post(clientIn(r.client, false), serviceAddress()), post(onOneConnection(t, r.client), addressOf(r.web, probePort)))
			started := tt.transfer.Start(t.Context(), flood.Transport(noisy.DialContext, tt.http2), "http://"+address, transfers, 16)
			stop()
			t.Logf("%d of %d transfers started; peak memory %d MiB", started, transfers, group.Peak()>>20)
			if group.OOMKilled(t) {
				t.Error("Envoy was OOM-killed")
			}
			if started < transfers/10 {
				t.Error("too few started to fill the memory")
			}
		})
	}
}
