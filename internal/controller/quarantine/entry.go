package quarantine

import (
	"crypto/sha256"
	"encoding/json"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Entry records why an object is quarantined. It applies only while the object's content is unchanged.
type Entry struct {
	Content  Content
	Fallback object.Object // version served in its place; nil omits the object
	Resource resource.Name // resource that Envoy rejected because of the object
	Detail   string        // Envoy's error message
}

// Content is the SHA-256 hash of an object without its metadata and status. It includes the annotations
// of an Ingress. The zero value stands for a missing object.
type Content [sha256.Size]byte

// ContentOf returns the content hash of o, which may be nil.
func ContentOf(o object.Object) Content {
	if o == nil {
		return Content{}
	}
	text, err := json.Marshal(o)
	if err != nil {
		return Content{}
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return Content{}
	}
	for _, name := range []string{"apiVersion", "kind", "metadata", "status"} {
		delete(fields, name)
	}
	if _, is := o.(*networkingv1.Ingress); is && len(o.GetAnnotations()) > 0 {
		if fields["annotations"], err = json.Marshal(o.GetAnnotations()); err != nil {
			return Content{}
		}
	}
	text, err = json.Marshal(fields)
	if err != nil {
		return Content{}
	}
	return sha256.Sum256(text)
}
