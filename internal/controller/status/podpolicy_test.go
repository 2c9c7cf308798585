package status_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

func TestAccessPolicyIsAppliedOnceEveryAgentEnforcesIt(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, engine *status.Engine) {
		t.Helper()
		node, _ := scope.Node("node-1")
		require := func(v fleet.Verdict, want metav1.ConditionStatus, message string) {
			t.Helper()
			e.set(v)
			engine.ProxiesChanged()
			advance(time.Minute)
			if got := e.last(t).Status.(*configv1.AccessPolicyStatus).Conditions[0]; got.Status != want || got.Message != message {
				t.Errorf("condition %+v, want %s: %s", got, want, message)
			}
		}
		engine.Update([]routing.Status{{
			Key: object.Key{Kind: object.AccessPolicy, Namespace: "shop", Name: "db"}, Generation: 1,
			Value:        &configv1.AccessPolicyStatus{Conditions: []metav1.Condition{{Type: configv1.AccessPolicyApplied, Status: metav1.ConditionUnknown}}},
			Requirements: []routing.Requirement{{Scope: node, NeedsRules: true, NeedsExtensions: true}},
		}})
		const waiting = "applied on 0 of 1 nodes; waiting for the agents on node-1"
		require(fleet.Verdict{}, metav1.ConditionFalse, waiting) // no agent is connected
		require(fleet.Verdict{Total: 1}, metav1.ConditionFalse, waiting)
		require(fleet.Verdict{Total: 1, Live: 1, WithoutExtensions: 1}, metav1.ConditionFalse, waiting+" (too old for this policy)")
		require(fleet.Verdict{Total: 1, Live: 1, WithoutRules: 1}, metav1.ConditionFalse, waiting+" (too old for this policy)")
		require(fleet.Verdict{Total: 1, Live: 1}, metav1.ConditionTrue, "applied to all selected pods that are in the mesh")
	})
}
