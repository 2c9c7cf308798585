package enrollment_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
)

func (r *rig) NoSuccessor(_ context.Context, agent fleet.Peer) (string, error) {
	return agent.ID + " is the last", r.failure
}

func TestATerminatingAgentLearnsOfItsSuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*rig)
		code   codes.Code
		want   string
	}{
		"an agent":             {func(*rig) {}, codes.OK, "agent-1 is the last"},
		"during removal":       {func(r *rig) { r.removing = true }, codes.OK, ""},
		"the API server fails": {func(r *rig) { r.failure = errors.New("down") }, codes.Unavailable, ""},
		"a proxy":              {func(r *rig) { r.caller.Identity = "spiffe://td/ns/aether-system/sa/coxswain-shared-proxy" }, codes.PermissionDenied, ""},
	} {
		r := newRig(t)
		c.change(r)
		resp, err := r.Report(t.Context(), r.caller, &discoveryv1.ReportWorkloadRequest{AgentTerminating: true})
		if status.Code(err) != c.code || resp.GetNoSuccessor() != c.want {
			t.Errorf("%s: got %q, %v; want %q, %s", name, resp.GetNoSuccessor(), err, c.want, c.code)
		}
	}
}

func (r *rig) DrainEnded(context.Context, fleet.Peer) (bool, error) { return true, r.failure }

func TestADrainingAgentLearnsOfTheEnd(t *testing.T) {
	cached := func(grace time.Duration) func(*rig) {
		return func(r *rig) {
			r.pod.Namespace, r.pod.Name, r.pod.DeletionTimestamp = "aether-system", "agent-1", new(metav1.NewTime(time.Now().Add(grace)))
		}
	}
	for name, c := range map[string]struct {
		change func(*rig)
		code   codes.Code
		want   bool
	}{
		"within the grace period": {cached(time.Hour), codes.OK, false},
		"after it":                {cached(0), codes.OK, true},
		"the pod is gone":         {func(*rig) {}, codes.OK, true},
		"the API server fails":    {func(r *rig) { r.failure = errors.New("down") }, codes.Unavailable, false},
		"not an agent":            {func(r *rig) { r.caller.Identity = "spiffe://td/ns/shop/sa/cart" }, codes.PermissionDenied, false},
	} {
		r := newRig(t)
		c.change(r)
		resp, err := r.Report(t.Context(), r.caller, &discoveryv1.ReportWorkloadRequest{AgentDraining: true})
		if status.Code(err) != c.code || resp.GetDrainEnded() != c.want {
			t.Errorf("%s: got %t, %v; want %t, %s", name, resp.GetDrainEnded(), err, c.want, c.code)
		}
	}
}
