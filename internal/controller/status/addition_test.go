package status_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

var meshKey = object.Key{Kind: object.MeshConfig, Namespace: "shop", Name: "default"}

func meshWithoutProxies(uid types.UID, generation int64) routing.Status {
	return routing.Status{Key: meshKey, UID: uid, Generation: generation, Value: &configv1.MeshConfigStatus{ObservedGeneration: generation}}
}

func projected(uid types.UID, generation int64, s metav1.ConditionStatus) status.Addition {
	return status.Addition{UID: uid, Generation: generation, Condition: metav1.Condition{Type: "Projected", Status: s, Reason: "Any", Message: "m"}}
}

func TestAddAndWithdrawConditions(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, engine *status.Engine) {
		find := func() (metav1.Condition, bool) {
			t.Helper()
			for _, c := range e.last(t).Status.(*configv1.MeshConfigStatus).Conditions {
				if c.Type == "Projected" {
					return c, true
				}
			}
			return metav1.Condition{}, false
		}
		want := func(when string, s metav1.ConditionStatus, generation int64) metav1.Condition {
			t.Helper()
			c, there := find()
			if !there || c.Status != s || c.ObservedGeneration != generation || c.LastTransitionTime.IsZero() {
				t.Errorf("%s: %v %+v", when, there, c)
			}
			return c
		}
		engine.Add(meshKey, projected("u", 1, metav1.ConditionTrue))
		nextBatch()
		if len(e.written) != 0 {
			t.Fatalf("written before the object is known: %v", e.written)
		}
		engine.Update([]routing.Status{meshWithoutProxies("u", 1)})
		nextBatch()
		first := want("added before the object was known", metav1.ConditionTrue, 1)

		written := len(e.written)
		engine.Add(meshKey, projected("u", 1, metav1.ConditionTrue))
		advance(time.Minute)
		nextBatch()
		if len(e.written) != written {
			t.Error("written though nothing changed")
		}

		advance(time.Minute)
		engine.Update([]routing.Status{meshWithoutProxies("u", 2)})
		nextBatch()
		want("after an edit", metav1.ConditionTrue, 1)
		engine.Add(meshKey, projected("u", 2, metav1.ConditionTrue))
		nextBatch()
		if c := want("added for the new generation", metav1.ConditionTrue, 2); c.LastTransitionTime != first.LastTransitionTime {
			t.Errorf("the transition time changed without a transition: %v, %v", first.LastTransitionTime, c.LastTransitionTime)
		}
		engine.Add(meshKey, projected("u", 2, metav1.ConditionFalse))
		nextBatch()
		if c := want("the condition became false", metav1.ConditionFalse, 2); !c.LastTransitionTime.After(first.LastTransitionTime.Time) {
			t.Errorf("the status changed, and its time did not: %v", c.LastTransitionTime)
		}

		advance(time.Minute)
		engine.Update([]routing.Status{meshWithoutProxies("another", 1)})
		nextBatch()
		if c, there := find(); there {
			t.Errorf("the recreated object has the old condition %+v", c)
		}
		engine.Add(meshKey, projected("another", 1, metav1.ConditionTrue))
		nextBatch()
		want("added for the recreated object", metav1.ConditionTrue, 1)

		advance(time.Minute)
		engine.Update([]routing.Status{{Key: meshKey}})
		nextBatch()
		engine.Withdraw(meshKey, "Projected")
		engine.Update([]routing.Status{meshWithoutProxies("another", 1)})
		nextBatch()
		if c, there := find(); there {
			t.Errorf("the withdrawn condition was written: %+v", c)
		}
	})
}

func TestAddAbsentCondition(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, engine *status.Engine) {
		engine.Update([]routing.Status{meshWithoutProxies("u", 1)})
		engine.Add(meshKey, projected("u", 1, metav1.ConditionTrue))
		nextBatch()
		if d := e.last(t); len(d.Absent) != 0 || len(d.Status.(*configv1.MeshConfigStatus).Conditions) != 2 {
			t.Errorf("%+v", d)
		}
		gone := projected("u", 1, "")
		gone.Absent = true
		engine.Add(meshKey, gone)
		advance(time.Minute)
		nextBatch()
		if d := e.last(t); len(d.Absent) != 1 || d.Absent[0] != "Projected" || len(d.Status.(*configv1.MeshConfigStatus).Conditions) != 1 {
			t.Errorf("%+v", d)
		}
		written := len(e.written)
		engine.Add(meshKey, gone)
		advance(time.Minute)
		nextBatch()
		if len(e.written) != written {
			t.Error("written though nothing changed")
		}
	})
}
