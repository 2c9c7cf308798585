package migrate

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
)

// Report is the JSON form of a [Result]. Its fields must not change, and its lists are never null.
type Report struct {
	Objects  []*unstructured.Unstructured `json:"objects"` // in the order in which they must be applied
	Merge    []*unstructured.Unstructured `json:"merge"`   // settings for objects that exist already
	Verdicts []ReportVerdict              `json:"verdicts"`
	Notes    []ReportNote                 `json:"notes"`
}

// ReportVerdict is the verdict for one original.
type ReportVerdict struct {
	Object  string          `json:"object"`
	Verdict analyze.Verdict `json:"verdict"`
}

// ReportNote is a [Note] with its subject. The fields have the names of those of [analyze.Finding].
type ReportNote struct {
	Severity Severity `json:"severity"`
	Object   string   `json:"object,omitempty"`
	Path     string   `json:"path,omitempty"`
	Message  string   `json:"message"`
}

// Report returns the objects and notes of [Result.YAML], and all verdicts.
func (r Result) Report() (out Report, err error) {
	out = Report{Verdicts: []ReportVerdict{}, Notes: []ReportNote{}}
	var objects, merge []object.Object
	for _, s := range r {
		objects = append(objects, s.Objects...)
		merge = append(merge, s.Merge...)
		if s.Verdict != "" {
			out.Verdicts = append(out.Verdicts, ReportVerdict{Object: s.Subject, Verdict: s.Verdict})
		}
		for _, n := range s.Notes {
			out.Notes = append(out.Notes, ReportNote{Severity: n.Severity, Object: s.Subject, Path: n.Field, Message: n.Message})
		}
	}
	out.Objects, err = manifests(objects)
	if err != nil {
		return Report{}, err
	}
	out.Merge, err = manifests(merge)
	return out, err
}

func manifests(objects []object.Object) ([]*unstructured.Unstructured, error) {
	list := make([]*unstructured.Unstructured, len(objects))
	for i, o := range objects {
		fields, err := manifest(o)
		if err != nil {
			return nil, err
		}
		list[i] = &unstructured.Unstructured{Object: fields}
	}
	return list, nil
}
