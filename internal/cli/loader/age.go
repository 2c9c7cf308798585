package loader

import (
	"bytes"
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze"
)

// restoreAge gives an object that was saved from a cluster its creation time and UID, which decoding drops.
func restoreAge(d *analyze.Document, raw []byte) {
	if d.Object == nil || !bytes.Contains(raw, []byte(`"creationTimestamp"`)) {
		return
	}
	var saved metav1.PartialObjectMetadata
	if err := json.Unmarshal(raw, &saved); err != nil {
		d.Problems = append(d.Problems, analyze.LoadProblem{Path: "metadata.creationTimestamp", Message: "is ignored, so the object counts as new: " + err.Error()})
		return
	}
	d.Object.SetCreationTimestamp(saved.CreationTimestamp)
	d.Object.SetUID(saved.UID)
}

// dateNewObjects makes the objects without a creation time newer than all others, as they will be once applied.
func dateNewObjects(documents []analyze.Document) {
	var newest time.Time
	for _, d := range documents {
		if d.Object != nil && d.Object.GetCreationTimestamp().After(newest) {
			newest = d.Object.GetCreationTimestamp().Time
		}
	}
	if newest.IsZero() {
		return
	}
	for _, d := range documents {
		if d.Object != nil && d.Object.GetCreationTimestamp().Time.IsZero() {
			d.Object.SetCreationTimestamp(metav1.NewTime(newest.Add(time.Second)))
		}
	}
}
