// Package condition builds status conditions. It leaves lastTransitionTime to the status writer, which
// has a clock and knows the previous status.
package condition

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
)

// Problem is the reason and message of a failed condition. The zero value means no problem.
type Problem struct {
	Reason, Message string
	// Field is the path of the field at fault, if known. For a problem of a listener or rule, it is
	// relative to that listener or rule.
	Field string
	// Ref is the referenced object that has the problem, if known.
	Ref object.Key
	// Effect is set for a backend without endpoints. It is the message without the cause, for a reader that knows a better one.
	Effect string
	Fault  Fault
}

// Fault distinguishes problems that share a reason, so that no code depends on a message. Most problems have none.
type Fault uint8

// Values of Fault.
const (
	NoPort              Fault = iota + 1 // The Service exists, but lacks the port.
	WrongKind                            // No selected listener accepts the kind of the route.
	ExternalNamesDenied                  // The Gateway does not allow external names.
	OutsideMesh                          // The object has no effect until its own namespace joins the mesh.
)

// About sets the referenced object of a problem that is not zero.
func (p Problem) About(ref object.Key) Problem {
	p.Ref = ref
	return p
}

// With sets the fault of a problem that is not zero.
func (p Problem) With(f Fault) Problem {
	p.Fault = f
	return p
}

// At prepends a path to the problem's field. The zero Problem stays zero.
func (p Problem) At(format string, args ...any) Problem {
	if !p.IsZero() {
		p.Field = strings.TrimSuffix(fmt.Sprintf(format, args...)+"."+p.Field, ".")
	}
	return p
}

// IsZero reports whether there is no problem.
func (p Problem) IsZero() bool { return p == Problem{} }

// Problemf returns a problem with a formatted message.
func Problemf[R ~string](reason R, format string, args ...any) Problem {
	return Problem{Reason: string(reason), Message: fmt.Sprintf(format, args...)}
}

// And combines two problems. It joins the messages, and keeps the other fields of the first.
func (p Problem) And(o Problem) Problem {
	switch {
	case p.IsZero():
		return o
	case o.IsZero():
		return p
	}
	p.Message += "; " + o.Message
	return p
}

// WithoutField returns a message for output beside its field. If the message starts with one of the field's names,
// that is not repeated.
func WithoutField(message string, names ...string) string {
	for _, name := range names {
		message = strings.TrimPrefix(message, name+": ")
	}
	return message
}

// maxListed limits the number of problems listed in one message.
const maxListed = 8

// Combine combines problems under the first reason. The message lists the first few distinct problems
// and counts the rest. An empty list yields the zero Problem.
func Combine(list []Problem) Problem {
	var messages []string
	for _, p := range list {
		if !slices.Contains(messages, p.Message) {
			messages = append(messages, p.Message)
		}
	}
	if len(messages) == 0 {
		return Problem{}
	}
	if more := len(messages) - maxListed; more > 0 {
		messages = append(messages[:maxListed], fmt.Sprintf("and %d more", more))
	}
	first := list[0]
	first.Message = strings.Join(messages, "; ")
	return first
}

// True returns a condition with status True.
func True[T, R ~string](kind T, reason R, message string) metav1.Condition {
	return condition(metav1.ConditionTrue, string(kind), string(reason), message)
}

// False returns a condition with status False.
func False[T, R ~string](kind T, reason R, message string) metav1.Condition {
	return condition(metav1.ConditionFalse, string(kind), string(reason), message)
}

// Unknown returns a condition that is pending until proxies report their state.
func Unknown[T, R ~string](kind T, reason R) metav1.Condition {
	return condition(metav1.ConditionUnknown, string(kind), string(reason), "waiting for proxies")
}

// TrueUnless returns a False condition for a problem, or a True condition if p is zero.
func TrueUnless[T, R ~string](p Problem, kind T, good R, message string) metav1.Condition {
	if p.IsZero() {
		return True(kind, good, message)
	}
	return False(kind, p.Reason, p.Message)
}

// WithGeneration sets observedGeneration on the conditions and returns them.
func WithGeneration(generation int64, list ...metav1.Condition) []metav1.Condition {
	for i := range list {
		list[i].ObservedGeneration = generation
	}
	return list
}

func condition(status metav1.ConditionStatus, kind, reason, message string) metav1.Condition {
	return metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message}
}

// Effective is the type of a condition that is present, and False, while part of an accepted route or
// Gateway has no effect.
const Effective = "config.aether.io/Effective"

// Endpoints is the type of a condition that is present, and False, while a route or a policy uses a Service whose
// endpoints are missing, dropped or unreachable, or while all weights of a rule are zero. The Gateway API requires
// ResolvedRefs to be True in these cases, although requests may fail.
const Endpoints = "config.aether.io/Endpoints"
