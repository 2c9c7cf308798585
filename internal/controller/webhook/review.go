package webhook

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kjson "sigs.k8s.io/json"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/meshconfig"
)

// The API server forwards at most 256 bytes per warning and 4 KiB in total. Warnings beyond
// maxWarnings are replaced by a count.
const (
	maxWarnings = 15
	maxWarning  = 250
)

// Values of the result metric label.
const (
	resultAllowed   = "allowed"
	resultWarned    = "warned" // allowed with warnings
	resultDenied    = "denied"
	resultMalformed = "malformed" // not a MeshConfig review
	resultBusy      = "busy"      // too many large reviews at once
)

func results() []string {
	return []string{resultAllowed, resultWarned, resultDenied, resultMalformed, resultBusy}
}

// validator holds the context needed to validate a MeshConfig.
type validator struct {
	system    meshconfig.System
	namespace string                      // release namespace
	release   func() *configv1.MeshConfig // its effective MeshConfig, or nil
}

// partialReview is the part of an AdmissionReview that the webhook needs. Skipping the rest limits how
// much memory an unauthenticated caller can make it allocate.
type partialReview struct {
	metav1.TypeMeta `json:",inline"`
	Request         *request `json:"request"`
}

type request struct {
	UID         types.UID               `json:"uid"`
	Kind        metav1.GroupVersionKind `json:"kind"`
	SubResource string                  `json:"subResource"`
	Name        string                  `json:"name"`
	Namespace   string                  `json:"namespace"`
	Operation   admissionv1.Operation   `json:"operation"`
	Object      json.RawMessage         `json:"object"`
	OldObject   json.RawMessage         `json:"oldObject"`
}

// review returns the encoded response to an encoded AdmissionReview, and its result label. An error
// means that the request is malformed, and is safe to return to the caller.
func (j validator) review(body []byte) (answer []byte, result string, err error) {
	var in partialReview
	if err := json.Unmarshal(body, &in); err != nil {
		return nil, resultMalformed, fmt.Errorf("read AdmissionReview: %w", err)
	}
	want := admissionv1.SchemeGroupVersion.WithKind("AdmissionReview")
	if in.APIVersion != want.GroupVersion().String() || in.Kind != want.Kind {
		return nil, resultMalformed, fmt.Errorf("want %s %s, got %.64q %.64q", want.GroupVersion(), want.Kind, in.APIVersion, in.Kind)
	}
	if in.Request == nil || in.Request.UID == "" {
		return nil, resultMalformed, errors.New("the AdmissionReview has no request, or one without uid")
	}
	response, err := j.respond(in.Request)
	if err != nil {
		return nil, resultMalformed, err
	}
	response.UID = in.Request.UID
	answer, err = json.Marshal(admissionv1.AdmissionReview{TypeMeta: in.TypeMeta, Response: response})
	if err != nil {
		return nil, resultMalformed, fmt.Errorf("write AdmissionReview: %w", err)
	}
	switch {
	case !response.Allowed:
		result = resultDenied
	case len(response.Warnings) > 0:
		result = resultWarned
	default:
		result = resultAllowed
	}
	return answer, result, nil
}

// respond validates a create or update request. It allows all other operations.
func (j validator) respond(r *request) (*admissionv1.AdmissionResponse, error) {
	gk := configv1.GroupVersion().WithKind(configv1.KindMeshConfig)
	if r.Kind.Group != gk.Group || r.Kind.Version != gk.Version || r.Kind.Kind != gk.Kind {
		return nil, fmt.Errorf("want a request for %s, got %.64q %.64q %.64q", gk, r.Kind.Group, r.Kind.Version, r.Kind.Kind)
	}
	if r.SubResource != "" || r.Operation != admissionv1.Create && r.Operation != admissionv1.Update {
		return &admissionv1.AdmissionResponse{Allowed: true}, nil
	}
	if len(r.Object) == 0 || string(r.Object) == "null" {
		return nil, fmt.Errorf("%.64q without an object", r.Operation)
	}
	if spec := specOf(r.Object); len(spec) > maxSpec {
		violations := []meshconfig.Violation{{Field: "spec", Detail: fmt.Sprintf("has %d bytes, want %d at most", len(spec), maxSpec)}}
		if r.Operation == admissionv1.Update && bytes.Equal(spec, specOf(r.OldObject)) {
			return &admissionv1.AdmissionResponse{Allowed: true, Warnings: describe(violations)}, nil
		}
		return &admissionv1.AdmissionResponse{Result: denial(r.Name, violations)}, nil
	}
	c, violations, err := meshconfig.ValidateObject(r.Object)
	switch {
	case err != nil:
		return nil, err
	case len(violations) == 0:
		c.Namespace = r.Namespace // the object may omit its namespace
		return &admissionv1.AdmissionResponse{Allowed: true, Warnings: bounded(j.warnings(c))}, nil
	case r.Operation == admissionv1.Update && sameSpec(r.Object, r.OldObject):
		// The stored spec is already invalid. Denying the update would block even the removal of a
		// label or finalizer.
		return &admissionv1.AdmissionResponse{Allowed: true, Warnings: bounded(describe(violations))}, nil
	}
	return &admissionv1.AdmissionResponse{Result: denial(r.Name, violations)}, nil
}

// warnings lists the unknown and ineffective fields of a valid MeshConfig.
func (j validator) warnings(c *configv1.MeshConfig) []string {
	var out []string
	for _, path := range c.UnknownFields {
		text := "spec." + path + " is an unknown field and has no effect"
		if known, ok := meshconfig.Suggest(path); ok {
			text += "; did you mean spec." + known + "?"
		}
		out = append(out, text)
	}
	release, own := c, (*configv1.MeshConfig)(nil)
	if c.Namespace != j.namespace {
		release, own = j.release(), c
	}
	for _, idle := range meshconfig.NoEffect(j.system, c.Spec, meshconfig.Resolve(j.system, release, own)) {
		out = append(out, idle.String())
	}
	return out
}

// bounded makes warnings printable and limits their size and number, so that the API server forwards
// them.
func bounded(list []string) []string {
	var out []string
	for _, w := range list[:min(len(list), maxWarnings)] {
		w = strings.ToValidUTF8(w, "�")
		if strings.ContainsFunc(w, func(r rune) bool { return !strconv.IsPrint(r) }) {
			w = strconv.Quote(w)
		}
		out = append(out, abridge.Text(w, maxWarning))
	}
	if more := len(list) - len(out); more > 0 {
		out = append(out, fmt.Sprintf("and %d more warnings", more))
	}
	return out
}

// denial builds a status that lists all violations in its message, with one cause per field.
func denial(name string, violations []meshconfig.Violation) *metav1.Status {
	s := &metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusUnprocessableEntity, Reason: metav1.StatusReasonInvalid,
		Message: strings.Join(describe(violations), "; "),
		Details: &metav1.StatusDetails{Group: configv1.GroupVersion().Group, Kind: configv1.KindMeshConfig, Name: name},
	}
	for _, v := range violations {
		s.Details.Causes = append(s.Details.Causes, metav1.StatusCause{Type: metav1.CauseTypeFieldValueInvalid, Field: v.Field, Message: v.Detail})
	}
	return s
}

// specOf returns an object's raw spec, or nil if it has none. The API server encodes equal specs
// identically.
func specOf(object []byte) json.RawMessage {
	var in struct {
		Spec json.RawMessage `json:"spec"`
	}
	if len(object) == 0 || kjson.UnmarshalCaseSensitivePreserveInts(object, &in) != nil { // case-sensitive, like validation
		return nil
	}
	return in.Spec
}

// sameSpec reports whether two objects have equal specs. The spec of a must not exceed maxSpec.
func sameSpec(a, b []byte) bool {
	one, two := specOf(a), specOf(b)
	if bytes.Equal(one, two) {
		return len(b) > 0
	}
	var x, y any
	return len(two) <= maxSpec && json.Unmarshal(one, &x) == nil && json.Unmarshal(two, &y) == nil && reflect.DeepEqual(x, y)
}

func describe(violations []meshconfig.Violation) (list []string) {
	for _, v := range violations {
		list = append(list, v.String())
	}
	return list
}
