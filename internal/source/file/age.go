package file

import (
	"bytes"
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// declaredCreation returns the manifest's creationTimestamp, or now if that is missing, invalid or in the future.
func (v *version) declaredCreation(now time.Time) time.Time {
	if !bytes.Contains(v.raw, []byte(`"creationTimestamp"`)) {
		return now
	}
	var saved metav1.PartialObjectMetadata
	err := json.Unmarshal(v.raw, &saved)
	if err != nil || saved.CreationTimestamp.IsZero() || saved.CreationTimestamp.After(now) {
		return now
	}
	return saved.CreationTimestamp.UTC()
}
