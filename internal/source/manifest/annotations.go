package manifest

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
)

// SameAnnotations reports whether two JSON manifests of an Ingress have the same annotations. The manifests may be
// invalid, and an annotation with the wrong indentation counts. Unreadable annotations differ from all others.
func SameAnnotations(a, b []byte) bool {
	x, okA := annotationsOf(a)
	y, okB := annotationsOf(b)
	return okA && okB && object.SemanticEqual(x, y)
}

// annotationsOf returns, by path, the values that are annotations or have the name of one.
func annotationsOf(manifest []byte) (found map[string]any, ok bool) {
	var root map[string]any
	if json.Unmarshal(manifest, &root) != nil {
		return nil, false
	}
	found = map[string]any{}
	unrelated := []string{".status", ".metadata.labels", ".metadata.managedFields", ".metadata.annotations." + corev1.LastAppliedConfigAnnotation}
	var walk func(path string, value any)
	walk = func(path string, value any) {
		if slices.Contains(unrelated, path) {
			return
		}
		fields, isMap := value.(map[string]any)
		for name, v := range fields {
			walk(path+"."+name, v)
		}
		if !isMap && value != nil && (strings.Contains(path, "/") || strings.HasPrefix(path, ".metadata.annotations")) {
			found[path] = value
		}
	}
	walk("", root)
	return found, true
}

var (
	specStart      = regexp.MustCompile(`(?m)^spec\s*:`)
	annotationName = regexp.MustCompile(`\.[\w-]+/[\w.-]+["']?\s*[:=]|\bannotations\b`)
)

// salvageAnnotations returns a JSON manifest with the annotations of the one Ingress in malformed text, or nil if they
// cannot be read.
func salvageAnnotations(text []byte) []byte {
	if !annotationName.Match(text) {
		return []byte("{}")
	}
	at := specStart.FindIndex(text)
	if len(at) == 0 || annotationName.Match(text[at[0]:]) {
		return nil
	}
	head, err := Parse(text[:at[0]])
	if err != nil || len(head) != 1 {
		return nil
	}
	return head[0].Raw
}
