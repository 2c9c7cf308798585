package manifest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	kjson "sigs.k8s.io/json"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/gatewayfields"
)

// Decoder turns documents into objects. It is safe for concurrent use.
type Decoder struct {
	crds *crd.Validator
}

// NewDecoder returns a Decoder that validates custom resources against crds.
func NewDecoder(crds *crd.Validator) *Decoder { return &Decoder{crds: crds} }

// Admitted is the result of decoding a document.
type Admitted struct {
	Object   object.Object // nil if the document is rejected or ignored
	Content  [32]byte      // hash without metadata, except for the annotations of an Ingress; the generation increases when it changes
	Whole    [32]byte      // hash including metadata
	Findings []Finding
}

// Decode defaults and validates a document, as an update if old is not nil. The document must have a
// key and can be decoded only once.
func (d *Decoder) Decode(ctx context.Context, doc *Document, old *Document) Admitted {
	defer func() { doc.content = nil }() // the content is much larger than Raw, and callers keep many documents
	apiVersion := doc.content["apiVersion"].(string)
	k, ok := lookup(groupOf(apiVersion), string(doc.Key.Kind))
	if !ok {
		return Admitted{Findings: []Finding{{Severity: Refused, Path: "kind", Message: "is not a supported kind"}}}
	}
	r := decoding{Admitted: Admitted{Findings: doc.Findings}, kind: k, doc: doc, decoder: d}
	meta := r.metadata()
	delete(doc.content, "metadata")
	delete(doc.content, "status")
	switch {
	case k.Kind == object.MeshConfig:
		r.meshConfig()
	case k.admit == nil:
		empty := k.emptyFields(doc.content["spec"])
		if doc.Stored {
			empty = append(empty, r.droppedNulls(meta.Annotations)...)
		}
		r.custom(ctx, old)
		r.reportEmpty(empty)
	default:
		r.core(meta)
	}
	doc.explain(r.Findings)
	if r.rejected() {
		if old == nil && crd.IsAlphaRoute(schema.FromAPIVersionAndKind(apiVersion, string(k.Kind))) {
			return Admitted{Findings: ignoreErrors(r.Findings)}
		}
		r.Object = nil
		return r.Admitted
	}
	r.Findings = append(r.Findings, doc.pastedWarnings()...)
	r.finish(meta)
	return r.Admitted
}

// decoding holds the state of one call to Decode.
type decoding struct {
	Admitted
	kind       kind
	doc        *Document
	decoder    *Decoder
	simpleMeta bool // the metadata has only a name, namespace, labels and annotations
}

func (r *decoding) reject(path, message string) {
	r.Findings = append(r.Findings, Finding{Severity: Refused, Path: path, Message: message})
}

func (r *decoding) addErrors(errs field.ErrorList) {
	for _, e := range errs {
		if f, ok := r.kind.experimentalValue(e); ok {
			r.Findings = append(r.Findings, f)
			continue
		}
		if followsFromAnother(e, errs) {
			continue
		}
		path := e.Field
		if path == "<nil>" {
			path = ""
		}
		r.reject(path, r.explain(e))
	}
}

// followsFromAnother reports whether a CEL rule failed only because of a malformed value that has its own error.
// The rule either could not read the value, or describes the form of a duration for users of an API server.
func followsFromAnother(e *field.Error, all field.ErrorList) bool {
	return slices.ContainsFunc(all, func(o *field.Error) bool {
		if o.Field == e.Field {
			return o != e && strings.Contains(o.Detail, durationPattern)
		}
		return within(o.Field, e.Field) && strings.Contains(e.Detail, " evaluating rule: ")
	})
}

// quoteHint is appended when YAML parsed an intended string, such as y or 1.0, as another type.
const quoteHint = ": put quotes around it"

// explain formats a field error without its path, which is reported separately. For a type error it
// shows the offending value, where the CRD validator gives only its type.
func (r *decoding) explain(e *field.Error) string {
	about := *e
	about.Detail = strings.TrimPrefix(e.Detail, e.Field+" in body ")
	if text := r.explainForm(&about); text != "" {
		return text
	}
	want, _, isType := strings.Cut(about.Detail, ": ")
	if e.Type != field.ErrorTypeTypeInvalid || !isType || !strings.HasPrefix(want, "must be of type ") {
		return about.ErrorBody()
	}
	value, known := valueAt(r.doc.content, steps(e.Field))
	shown := show(value)
	if !known || shown == "" {
		return fmt.Sprintf("%s, not %v", want, e.BadValue)
	}
	text := want + ", not " + shown
	switch value.(type) {
	case string, map[string]any, []any, nil:
	default:
		if want == "must be of type string" {
			text += quoteHint
		}
	}
	return text
}

// unknown adds a finding for an unknown field, and suggests a similar known field.
func (r *decoding) unknown(s Severity, path string) {
	message := "is not a known field"
	if s == Warning {
		message += " and has no effect"
	}
	if field := suggestField(reflect.TypeOf(r.kind.New()), path); field != "" {
		message += "; did you mean " + field
		if value, is := valueAt(r.doc.content, steps(field)); is && !r.rejected() && show(value) != "" {
			message += ", which is " + show(value) + " now"
		}
		message += "?"
	}
	r.Findings = append(r.Findings, Finding{Severity: s, Path: path, Message: message, Unknown: true})
}

func (r *decoding) rejected() bool {
	for _, f := range r.Findings {
		if f.Severity == Refused {
			return true
		}
	}
	return false
}

// metadata decodes and validates the metadata, after dropping the fields that a server sets.
func (r *decoding) metadata() *metav1.ObjectMeta {
	fields, _ := r.doc.content["metadata"].(map[string]any)
	for _, server := range []string{
		"uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
		"deletionGracePeriodSeconds", "managedFields", "selfLink", "generateName",
	} {
		delete(fields, server)
	}
	meta := &metav1.ObjectMeta{}
	if r.simpleMeta = decodeSimpleMeta(fields, meta); !r.simpleMeta {
		*meta = metav1.ObjectMeta{}
		severity := Warning
		if r.kind.ConfiguredByAnnotations { // the field may be a misplaced annotation that restricts access
			severity = Refused
		}
		r.into(fields, meta, severity, "metadata")
	}
	meta.Name, meta.Namespace = r.doc.Key.Name, r.doc.Key.Namespace
	name := apivalidation.NameIsDNSSubdomain
	switch r.kind.Kind { //nolint:exhaustive // other kinds use DNS subdomain names
	case object.Namespace:
		name = apivalidation.NameIsDNSLabel
	case object.Service:
		name = apivalidation.NameIsDNS1035Label
	}
	r.addErrors(apivalidation.ValidateObjectMeta(meta, r.kind.Kind.Namespaced(), name, field.NewPath("metadata")))
	return meta
}

// decodeSimpleMeta is a fast path that copies labels and annotations to meta. It returns false if
// fields holds anything other than those, a name and a namespace.
func decodeSimpleMeta(fields map[string]any, meta *metav1.ObjectMeta) bool {
	for name, v := range fields {
		switch name {
		case "name", "namespace": // already checked by identify
		case "labels", "annotations":
			given, ok := v.(map[string]any)
			texts := make(map[string]string, len(given))
			for key, value := range given {
				text, isText := value.(string)
				texts[key], ok = text, ok && isText
			}
			if !ok {
				return false
			}
			if name == "labels" {
				meta.Labels = texts
			} else {
				meta.Annotations = texts
			}
		default:
			return false
		}
	}
	return true
}

// custom validates a custom resource against its CRD.
func (r *decoding) custom(ctx context.Context, old *Document) {
	u := &unstructured.Unstructured{Object: r.doc.content}
	var before *unstructured.Unstructured
	if old != nil && r.decoder.crds.UsesOld(u) {
		before = r.decoder.before(ctx, old, u)
	}
	// The name and namespace are the only metadata that CRD rules can read.
	u.SetName(r.doc.Key.Name)
	if r.doc.Key.Namespace != "" {
		u.SetNamespace(r.doc.Key.Namespace)
	}
	unknown, errs := r.decoder.crds.Admit(ctx, u, before)
	delete(u.Object, "metadata")
	severity := Warning
	if r.kind.Kind == object.GatewayParameters || r.kind.Kind == object.IngressParameters || r.kind.FailClosed { // an ignored typo would change a deployment or widen a rule
		severity = Refused
	}
	r.addErrors(errs)
	for _, path := range unknown {
		if f, ok := r.kind.experimentalField(path); ok {
			r.Findings = append(r.Findings, f)
			continue
		}
		r.unknown(severity, path)
	}
	if r.rejected() {
		return
	}
	r.Object = r.kind.New()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, r.Object); err != nil {
		r.reject("", err.Error())
	} else if err := gatewayfields.ReadSessions(r.doc.Raw, r.Object); err != nil {
		r.reject("", err.Error())
	}
}

// before returns old with defaults applied, or nil if it is invalid or has a different API version.
func (d *Decoder) before(ctx context.Context, old *Document, now *unstructured.Unstructured) *unstructured.Unstructured {
	u := &unstructured.Unstructured{}
	if _, err := kjson.UnmarshalStrict(old.Raw, &u.Object); err != nil || u.GetAPIVersion() != now.GetAPIVersion() {
		return nil
	}
	delete(u.Object, "metadata")
	if _, errs := d.crds.Admit(ctx, u, nil); len(errs) > 0 {
		return nil
	}
	return u
}

// meshConfig validates a MeshConfig with package meshconfig.
func (r *decoding) meshConfig() {
	if name := r.doc.Key.Name; name != configv1.MeshConfigName {
		r.reject("metadata.name", fmt.Sprintf("want %q, got %q", configv1.MeshConfigName, name))
		return
	}
	c, err := meshconfig.Load(r.doc.Raw)
	if invalid, ok := errors.AsType[*meshconfig.Invalid](err); ok {
		for _, f := range invalid.Fields {
			r.reject(strings.TrimSuffix("spec."+f.Path, "."), f.Detail)
		}
		return
	}
	if err != nil {
		r.reject("", err.Error())
		return
	}
	for _, name := range slices.Sorted(maps.Keys(r.doc.content)) {
		if slices.Contains(meshConfigFields, name) {
			continue
		}
		meant, ok := spelling.Nearest(name, meshConfigFields)
		if known, is := meshconfig.Suggest(name); !ok && is { // a spec field at the top level
			meant, ok = "spec."+known, true
		}
		r.warnUnknown(name, meant, ok)
	}
	for _, path := range c.UnknownFields {
		known, ok := meshconfig.Suggest(path)
		r.warnUnknown("spec."+path, "spec."+known, ok)
	}
	r.Object = c
}

// meshConfigFields lists the top-level fields of a MeshConfig.
var meshConfigFields = []string{"apiVersion", "kind", "metadata", "spec", "status"}

// warnUnknown adds a warning for an unknown field, with a suggestion if ok is true.
func (r *decoding) warnUnknown(path, meant string, ok bool) {
	message := "is not a known field and has no effect"
	if ok {
		message += "; did you mean " + meant + "?"
	}
	r.Findings = append(r.Findings, Finding{Severity: Warning, Path: path, Message: message, Unknown: true})
}

// core decodes a built-in type and rejects unknown fields, as kubectl does by default.
func (r *decoding) core(meta *metav1.ObjectMeta) {
	switch v, _ := r.doc.content["apiVersion"].(string); {
	case r.kind.Kind == object.Ingress && (strings.HasSuffix(v, "/v1beta1") || groupOf(v) == formerIngressGroup):
		r.reject("apiVersion", removedIngressVersion(v))
		return
	case !strings.HasSuffix("/"+v, "/v1"):
		r.reject("apiVersion", fmt.Sprintf("%q is not served; use v1", v))
		return
	}
	if r.kind.Kind == object.Secret {
		r.base64()
	}
	if r.rejected() {
		return
	}
	r.Object = r.kind.New()
	r.into(r.doc.content, r.Object, Refused, "")
	if !r.rejected() {
		setMeta(r.Object, meta)
		r.Findings = append(r.Findings, r.kind.admit(r.Object)...)
	}
}

// into decodes fields into out, and reports unknown fields with the given severity.
func (r *decoding) into(fields map[string]any, out any, unknown Severity, at string) {
	data, err := json.Marshal(fields)
	if err != nil {
		r.reject(at, err.Error())
		return
	}
	strict, err := kjson.UnmarshalStrict(data, out)
	for _, e := range strict {
		path := at
		if f, ok := errors.AsType[kjson.FieldError](e); ok {
			path = strings.TrimPrefix(at+"."+f.FieldPath(), ".")
		}
		r.unknown(unknown, path)
	}
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		message := fmt.Sprintf("want %s, got %s", typeErr.Type, typeErr.Value)
		if typeErr.Type.Kind() == reflect.String && (typeErr.Value == "bool" || strings.HasPrefix(typeErr.Value, "number")) {
			message += quoteHint
		}
		r.reject(strings.TrimPrefix(at+"."+pathAtOffset(data, typeErr), "."), message)
		return
	}
	if err != nil {
		r.reject(at, err.Error())
	}
}

// finish sets the object's type and metadata and computes its hashes.
func (r *decoding) finish(meta *metav1.ObjectMeta) {
	if r.kind.Kind == object.Namespace {
		metav1.SetMetaDataLabel(meta, corev1.LabelMetadataName, meta.Name)
	}
	// Older served versions have the same fields, so they are normalized to the current one.
	r.Object.GetObjectKind().SetGroupVersionKind(r.kind.gvk())
	delete(r.doc.content, "apiVersion")
	if r.kind.ConfiguredByAnnotations && len(meta.Annotations) > 0 { // a status must show which version it describes
		r.doc.content["annotations"] = meta.Annotations
	}
	content, err := marshal(r.doc.content)
	if err != nil {
		r.reject("", err.Error())
		r.Object = nil
		return
	}
	var whole any = meta
	if r.simpleMeta {
		whole = []any{meta.Name, meta.Namespace, meta.Labels, meta.Annotations}
	}
	about, err := json.Marshal(whole)
	if err != nil {
		r.reject("metadata", err.Error())
		r.Object = nil
		return
	}
	r.Content = sha256.Sum256(content)
	r.Whole = sha256.Sum256(append(content, about...))
	setMeta(r.Object, meta)
}

func setMeta(o object.Object, meta *metav1.ObjectMeta) {
	if accessor, ok := o.(metav1.ObjectMetaAccessor); ok {
		if own, ok := accessor.GetObjectMeta().(*metav1.ObjectMeta); ok {
			*own = *meta
		}
	}
}
