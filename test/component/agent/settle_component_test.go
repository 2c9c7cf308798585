//go:build component

package agent_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestRunningPodsWaitForTheirNamespace(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.config.Timing.SettleLimit = time.Hour
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	t.Run("a caller joins late", r.lateCaller)
	t.Run("a server leaves late", r.lateServer)
	t.Run("a pod never joins", r.stuckPod)
}

// callBeyondSettle starts calls from client to web, and returns after more of them than fit in Timing.Settle.
func (r *rig) callBeyondSettle(t *testing.T) (stop func()) {
	var calls atomic.Int64
	var failed atomic.Bool
	stop = r.sustain(t, func() error {
		_, err := get(clientIn(r.client, false), addressOf(r.web, appPort))
		calls.Add(1)
		failed.Store(err != nil)
		return err
	})
	goal := int64(2 * r.config.Timing.Settle / probeInterval)
	r.await(t, "the calls", func() error { return expect(calls.Load() > goal || failed.Load(), true) })
	return stop
}

func (r *rig) awaitState(t *testing.T, name string, phase lifecycle.Phase) {
	t.Helper()
	r.await(t, "the state of "+name, func() error { return expect(r.pods()[name].State, phase) })
}

func (r *rig) lateCaller(t *testing.T) {
	r.cluster.edit(func() { r.cluster.lagging = map[string]*meshv1.Workload{"client": nil} })
	r.cluster.schedule("client", running(r.client))
	r.cluster.schedule("web", running(r.web))
	r.awaitState(t, "web", lifecycle.Enrolled)
	stop := r.callBeyondSettle(t)
	if reason, strict := r.cluster.reason("web"), r.pods()["web"].Strict; reason != mesh.ReasonStrictPending || strict {
		t.Errorf("the waiting pod has the reason %s and strict=%t", reason, strict)
	}

	r.cluster.edit(func() { r.cluster.lagging = nil })
	r.awaitReason(t, "web", mesh.ReasonEnrolledWhileRunning)
	must.NoError(t, strict(r.web))
	r.awaitReason(t, "client", mesh.ReasonEnrolledWhileRunning)
	stop()
}

func (r *rig) lateServer(t *testing.T) {
	r.cluster.edit(func() {
		r.cluster.lagging = map[string]*meshv1.Workload{"web": proto.CloneOf(r.cluster.pods["web"])}
		r.cluster.managed = false
	})
	r.awaitState(t, "client", lifecycle.Lingering)
	stop := r.callBeyondSettle(t)
	must.NoError(t, strict(r.web))

	r.cluster.edit(func() { r.cluster.lagging = nil })
	r.await(t, "the pods to leave", func() error { return expect(len(r.pods()), 0) })
	stop()
}

func (r *rig) stuckPod(t *testing.T) {
	r.cluster.edit(func() {
		r.cluster.lagging = map[string]*meshv1.Workload{"client": nil}
		r.cluster.managed = true
	})
	r.awaitReason(t, "web", mesh.ReasonStrictPending)

	t.Log("a new pod does not wait")
	added := r.newPod()
	r.cluster.schedule("added", func(*meshv1.Workload) {})
	must.NoError(t, r.add(t, "added", added, timeout))
	must.NoError(t, errors.Join(strict(added), plaintext(addressOf(r.web, appPort))))

	t.Log("a restart ends the wait")
	r.stopAgent()
	r.startAgent()
	r.awaitReason(t, "web", mesh.ReasonEnrolledWhileRunning)

	t.Log("the limit ends the wait, and strict pods stay strict")
	stop := r.sustain(t, func() error { return errors.Join(strict(added), strict(r.web)) })
	r.stopAgent()
	r.config.Timing.SettleLimit = 2 * r.config.Timing.Settle
	r.startAgent()
	found := r.newPod()
	r.cluster.schedule("found", running(found))
	r.awaitReason(t, "found", mesh.ReasonEnrolledWhileRunning)
	must.NoError(t, strict(found))
	stop()
}
