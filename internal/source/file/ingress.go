package file

import (
	"fmt"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/manifest"
)

// The annotations of an Ingress can restrict access. If a rejected edit changes them, the last good version might
// allow what the edit was meant to deny, so its paths answer 503 instead.

// rejectedAnnotations marks such a last good version for the routing graph.
const rejectedAnnotations = "internal.aether.io/rejected-annotations"

// closedNote ends the error messages about such an Ingress.
const closedNote = "answer 503 because the edit changes its annotations"

// closed reports whether the declaration is an Ingress whose last good version must not serve requests.
func (c *declaration) closed() bool {
	if c == nil || c.key.Kind != object.Ingress || c.good == nil {
		return false
	}
	return c.unreadable != "" || len(c.rejections()) > 0 && !manifest.SameAnnotations(c.raw, c.good.raw)
}

// closeIngresses notes the Ingresses whose annotations differ in a file with a syntax error. The others keep their state.
func (f *file) closeIngresses(salvaged []manifest.Document, t *touched) {
	before := f.byKey()
	for i := range salvaged {
		if c := before[salvaged[i].Key]; c != nil && c.key.Kind == object.Ingress && c.good != nil {
			c.unreadable, t.keys[c.key] = "", true
			if !manifest.SameAnnotations(salvaged[i].Raw, c.good.raw) {
				c.unreadable = fmt.Sprintf("%s has a syntax error in document %d", f.path, f.doc)
			}
		}
	}
	for _, c := range f.declarations {
		if c.unreadable != "" {
			f.policyNote += fmt.Sprintf("; the paths of %s %s", c.key, closedNote)
			clear(f.sum[:]) // the previous content must be parsed again if it returns
		}
	}
}

// markClosed returns a copy of an Ingress with the annotation rejectedAnnotations.
func markClosed(o object.Object) object.Object {
	marked := o.(*networkingv1.Ingress).DeepCopy()
	metav1.SetMetaDataAnnotation(&marked.ObjectMeta, rejectedAnnotations, "true")
	return marked
}
