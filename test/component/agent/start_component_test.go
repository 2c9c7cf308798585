//go:build component

package agent_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/test/framework/must"
)

func TestNewPodsAreReachableBeforeTheirStatusHasAnAddress(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.config.Timing.Listing = time.Hour
	r.client = r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	c.schedule("client", func(*meshv1.Workload) {})
	must.NoError(t, r.add(t, "client", r.client, timeout))

	t.Run("the first call after ADD uses mutual TLS", r.firstCall)
	t.Run("a deleted sandbox gives up its address", r.deletedBeforeStatus)
	t.Run("ADD waits for the registrar, but not without limit", r.unlistedPod)
}

func (r *rig) awaitSandboxIPs(t *testing.T, name, want string) {
	t.Helper()
	r.await(t, "the SandboxIPs of "+name, func() error {
		r.cluster.mu.Lock()
		defer r.cluster.mu.Unlock()
		return expect(strings.Join(r.cluster.pods[name].GetEnrollment().GetSandboxIps(), ","), want)
	})
}

func (r *rig) firstCall(t *testing.T) {
	pod := r.newPod()
	r.cluster.schedule("worker", func(*meshv1.Workload) {})
	must.NoError(t, r.add(t, "worker", pod, timeout))
	call := func() error { _, err := get(clientIn(r.client, false), addressOf(pod, appPort)); return err }
	must.NoError(t, errors.Join(call(), strict(pod)))

	stop := r.sustain(t, call)
	r.cluster.schedule("worker", running(pod))
	r.awaitSandboxIPs(t, "worker", "")
	stop()
}

func (r *rig) deletedBeforeStatus(t *testing.T) {
	pod := r.newPod()
	r.cluster.schedule("retried", func(*meshv1.Workload) {})
	funcs, args := r.plugin(t, "retried", pod, timeout)
	must.NoError(t, funcs.Add(args))
	r.awaitSandboxIPs(t, "retried", pod.IP.String())
	must.NoError(t, funcs.Del(args))
	r.awaitSandboxIPs(t, "retried", "")

	next := r.newPod()
	must.NoError(t, r.add(t, "retried", next, timeout))
	r.awaitSandboxIPs(t, "retried", next.IP.String())
}

func (r *rig) unlistedPod(t *testing.T) {
	pod := r.newPod()
	r.cluster.edit(func() { r.cluster.statusOnly = true })
	r.cluster.schedule("unlisted", func(*meshv1.Workload) {})
	r.await(t, "ADD to wait for the registrar", func() error {
		err := r.add(t, "unlisted", pod, time.Second)
		if err == nil {
			t.Fatal("ADD succeeded before the registrar listed the pod")
		}
		return expect(strings.Contains(err.Error(), "the registrar to list"), true)
	})

	r.stopAgent()
	r.cluster.stopStreams[registrarAddress]()
	r.config.Timing.Listing = time.Millisecond
	r.startAgent()
	late := r.newPod()
	r.cluster.schedule("late", func(*meshv1.Workload) {})
	must.NoError(t, errors.Join(r.add(t, "late", late, timeout), strict(late)))
}
