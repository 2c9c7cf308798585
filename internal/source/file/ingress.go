package file

import (
	"fmt"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/source/manifest"
)

// The annotations of an Ingress can restrict access. If a rejected edit changes them, the last good version might
// allow what the edit was meant to deny, so its paths answer 503 instead.

// closedNote ends the error messages about such an Ingress.
const closedNote = "answer 503 because the edit changes its annotations"

// maxClosedNames limits the Ingresses that one message names.
const maxClosedNames = 3

// closed reports whether the declaration is an Ingress whose last good version must not serve requests.
func (c *declaration) closed() bool {
	if c == nil || c.key.Kind != object.Ingress || c.good == nil {
		return false
	}
	return c.unreadable != "" || len(c.rejections()) > 0 && !manifest.SameAnnotations(c.raw, c.good.raw)
}

// closeIngresses notes the Ingresses whose annotations may differ in a file with a syntax error. An Ingress that the
// file no longer seems to have keeps its state, unless it may be one whose name cannot be read.
func (f *file) closeIngresses(salvaged []manifest.Document, t *touched) {
	before, found, nameless := f.byKey(), map[object.Key][]byte{}, false
	for i := range salvaged {
		d := &salvaged[i]
		found[d.Key] = d.Raw
		nameless = nameless || d.Key.Kind == object.Ingress && d.Raw == nil && before[d.Key] == nil
	}
	var closed []string
	for _, c := range f.declarations {
		if raw, has := found[c.key]; c.key.Kind == object.Ingress && c.good != nil && (has || nameless) {
			c.unreadable, t.keys[c.key] = "", true
			if !manifest.SameAnnotations(raw, c.good.raw) {
				c.unreadable = fmt.Sprintf("%s has a syntax error in document %d", f.path, f.doc)
			}
		}
		if c.unreadable != "" {
			closed = append(closed, c.key.String())
		}
	}
	if len(closed) > 0 {
		f.policyNote += fmt.Sprintf("; the paths of %s %s", abridge.Names(closed, maxClosedNames), closedNote)
		clear(f.sum[:]) // the previous content must be parsed again if it returns
	}
}

// closeIfEdited closes a retained Ingress, unless a document that cannot be identified has its annotations.
func (c *declaration) closeIfEdited(documents []manifest.Document) {
	if c.key.Kind != object.Ingress || slices.ContainsFunc(documents, func(d manifest.Document) bool {
		return d.Key == (object.Key{}) && !d.Ignored() && manifest.SameAnnotations(d.Raw, c.good.raw)
	}) {
		return
	}
	c.unreadable = c.file.path + " has a document that cannot be identified"
	c.findings = []manifest.Finding{{Severity: manifest.Warning, Message: c.unreadable + "; the paths of the Ingress " + closedNote}}
}

// markClosed returns a copy of an Ingress with the annotation [ingress.RejectedAnnotations].
func markClosed(o object.Object) object.Object {
	marked := o.(*networkingv1.Ingress).DeepCopy()
	metav1.SetMetaDataAnnotation(&marked.ObjectMeta, ingress.RejectedAnnotations, "true")
	return marked
}
