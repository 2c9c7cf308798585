//go:build cluster && long

package kubernetes_test

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
)

// A leader that is paused while writing and resumes after losing its Lease must not overwrite newer
// data.
func TestLongProjectionSurvivesLeaderChanges(t *testing.T) {
	r := newRig(t)
	r.kubectl(threeNamespaces, "create", "-f", "-")
	a, b := r.startReplica("controller-a"), r.startReplica("controller-b")
	leads, follower := r.leader(a, b)
	edits := 0
	edit := func() {
		edits++
		r.kubectl(mesh("team", edits%100), "apply", "--server-side", "--force-conflicts", "-f", "-")
	}
	var halted sync.WaitGroup
	stop := make(chan struct{})
	halted.Go(func() { // returns when stop is closed
		for {
			select {
			case <-stop:
				return
			default:
				edit()
			}
		}
	})
	r.eventually("the MeshConfig is projected", func(ctx context.Context) bool { return len(r.projected(ctx)) == 1 })
	if err := leads.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	r.eventually("the follower becomes leader", follower.leads)
	close(stop)
	halted.Wait()
	r.waitForProjection("the new leader projects the last edit", map[string]string{"ns.team.yaml": rateText(edits % 100)})
	if err := leads.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	r.eventually("the old leader steps down", func(ctx context.Context) bool { return leads.ready(ctx) && !leads.leads(ctx) })
	for range 5 {
		edit()
		r.waitForProjection("the last edit", map[string]string{"ns.team.yaml": rateText(edits % 100)})
	}
	r.waitForProjected("team", fmt.Sprintf("True Projected %d", edits))
	follower.kill()
	edit()
	r.eventually("the old leader is reelected", leads.leads)
	r.waitForProjection("the reelected leader projects the last edit", map[string]string{"ns.team.yaml": rateText(edits % 100)})
}
