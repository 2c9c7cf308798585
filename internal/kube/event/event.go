// Package event records Kubernetes Events without blocking the caller.
//
// client-go's correlator merges identical Events into one object with a count. Writes are
// delayed by a rate limit. A caller that can emit Events without bound must aggregate them first.
package event

import (
	"strings"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// maxNote is the API's limit on the length of a note, in bytes.
const maxNote = 1024

// Event describes something that happened to an object. It must not contain secrets.
type Event struct {
	Regarding corev1.ObjectReference // the Event is created in this object's namespace
	Type      string                 // corev1.EventTypeNormal or corev1.EventTypeWarning
	Reason    string                 // one of a small, fixed set; also a metric label
	Note      string                 // human-readable message, truncated to 1 KiB
	Count     int                    // number of occurrences; 0 means 1
}

// truncate makes note valid UTF-8 of at most maxNote bytes.
func truncate(note string) string {
	note = strings.ToValidUTF8(note, "�")
	if len(note) <= maxNote {
		return note
	}
	const end = "…"
	cut := maxNote - len(end)
	for !utf8.RuneStart(note[cut]) {
		cut--
	}
	return note[:cut] + end
}

// Regarding returns a reference to o, whose TypeMeta must be set.
func Regarding(o interface {
	metav1.Object
	runtime.Object
},
) corev1.ObjectReference {
	kind := o.GetObjectKind().GroupVersionKind()
	return corev1.ObjectReference{
		APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID(),
	}
}
