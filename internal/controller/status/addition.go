package status

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
)

// Addition is a condition that another component contributes to a status, such as a MeshConfig's
// Projected condition. Passing it to the engine keeps each status to a single writer.
type Addition struct {
	UID        types.UID // excludes a recreated object with the same name; empty matches any object
	Generation int64     // becomes the condition's observedGeneration
	// Condition provides the type, status, reason and message. The engine sets the transition time.
	Condition metav1.Condition
	// Absent removes the condition of this type, regardless of who wrote it.
	Absent bool
	// Minor marks a condition that changes on many objects at once, for example when the collector
	// goes down. Changes within one generation are written at the lowest priority.
	Minor bool
}

// Add sets or replaces a contributed condition. The condition is written once [Engine.Update] has
// delivered the object. It keeps its observedGeneration until it is replaced.
func (e *Engine) Add(k object.Key, a Addition) {
	a.Condition.ObservedGeneration, a.Condition.LastTransitionTime = a.Generation, metav1.Time{}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.added[k][a.Condition.Type] == a {
		return
	}
	if e.added[k] == nil {
		e.added[k] = map[string]Addition{}
	}
	e.added[k][a.Condition.Type] = a
	if en := e.entries[k]; en != nil {
		e.enqueue(en)
	}
}

// Withdraw forgets a contributed condition. Callers must withdraw their conditions from deleted
// objects. To remove a condition from the API, add it with Absent set instead.
func (e *Engine) Withdraw(k object.Key, conditionType string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if delete(e.added[k], conditionType); len(e.added[k]) == 0 {
		delete(e.added, k)
	}
}

// applyAdditions sets the contributed conditions in list, ordered by type, and returns the types
// to remove.
func applyAdditions(list *[]metav1.Condition, uid types.UID, added map[string]Addition) (absent []string) {
	if list == nil {
		return nil
	}
	for _, conditionType := range slices.Sorted(maps.Keys(added)) {
		a := added[conditionType]
		switch {
		case a.UID != uid && a.UID != "" && uid != "":
		case a.Absent:
			absent = append(absent, conditionType)
		default:
			put(list, a.Condition)
		}
	}
	return absent
}
