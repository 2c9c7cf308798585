package configv1

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// FieldError describes an invalid value in a spec field.
type FieldError struct {
	Path   string // dotted path below spec, such as proxy.traceSampleRate; empty for the spec itself
	Detail string // description of the error, in lower case
}

func (e *FieldError) Error() string {
	if e.Path == "" {
		return "spec: " + e.Detail
	}
	return "spec." + e.Path + ": " + e.Detail
}

// DecodeSpec decodes a spec from JSON and preserves field presence. Unknown fields and unknown enum
// values are dropped and returned as sorted dotted paths, so that specs written for a newer version
// remain readable. Each known field of the wrong type produces a *FieldError, and the errors are
// joined. An empty object is a valid spec.
func DecodeSpec(data []byte) (spec *MeshConfigSpec, unknown []string, err error) {
	spec = &MeshConfigSpec{}
	d := decoder{}
	d.message("", data, spec.ProtoReflect())
	if len(d.errs) > 0 {
		return nil, nil, errors.Join(d.errs...)
	}
	// The fields were checked one at a time above. Decoding the whole spec also detects duplicate
	// fields.
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, spec); err != nil {
		return nil, nil, &FieldError{Detail: reason(err)}
	}
	slices.Sort(d.unknown)
	return spec, d.unknown, nil
}

// decoder walks a JSON value together with its message descriptor to collect the paths of unknown and
// invalid fields. protojson does not report those paths.
type decoder struct {
	unknown []string
	errs    []error
}

func (d *decoder) message(path string, data []byte, msg protoreflect.Message) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil || fields == nil {
		d.errs = append(d.errs, &FieldError{Path: path, Detail: "want an object, got " + describe(data)})
		return
	}
	names := make([]string, 0, len(fields))
	for name := range fields {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		at := join(path, name)
		field := fieldByName(msg.Descriptor(), name)
		switch raw := fields[name]; {
		case field == nil:
			d.unknown = append(d.unknown, at)
		case string(raw) == "null": // protojson treats null as unset
		case field.Message() != nil && !field.IsList() && !field.IsMap():
			d.message(at, raw, msg.NewField(field).Message())
		default:
			d.leaf(at, raw, field, msg)
		}
	}
}

func (d *decoder) leaf(path string, raw json.RawMessage, field protoreflect.FieldDescriptor, msg protoreflect.Message) {
	one, err := json.Marshal(map[string]json.RawMessage{field.JSONName(): raw})
	if err != nil {
		d.errs = append(d.errs, &FieldError{Path: path, Detail: err.Error()})
		return
	}
	if isNumber(field) && raw[0] == '"' { // protojson accepts quoted numbers, but the API server does not
		d.errs = append(d.errs, &FieldError{Path: path, Detail: fmt.Sprintf("want %s, got %s", kindName(field), describe(raw))})
		return
	}
	into := msg.New()
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(one, into.Interface()); err != nil {
		d.errs = append(d.errs, &FieldError{Path: path, Detail: fmt.Sprintf("want %s, got %s", kindName(field), describe(raw))})
		return
	}
	if field.Enum() != nil && !field.IsList() && !into.Has(field) {
		d.unknown = append(d.unknown, path)
	}
}

// fieldByName finds a field by its JSON name or its proto name. protojson accepts both.
func fieldByName(md protoreflect.MessageDescriptor, name string) protoreflect.FieldDescriptor {
	if f := md.Fields().ByJSONName(name); f != nil {
		return f
	}
	return md.Fields().ByTextName(name)
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// isNumber reports whether the generated CRD schema declares the field as a JSON number.
func isNumber(field protoreflect.FieldDescriptor) bool {
	switch field.Kind() { //nolint:exhaustive // protojson encodes 64-bit integers as strings
	case protoreflect.DoubleKind, protoreflect.FloatKind, protoreflect.Uint32Kind, protoreflect.Int32Kind:
		return !field.IsList() && !field.IsMap()
	}
	return false
}

// kindName describes the field's expected JSON type, for error messages.
func kindName(field protoreflect.FieldDescriptor) string {
	switch {
	case field.IsList():
		return "a list of " + field.Kind().String()
	case field.IsMap():
		return "a map"
	}
	switch field.Kind() { //nolint:exhaustive // other kinds use their protobuf name
	case protoreflect.BoolKind:
		return "true or false"
	case protoreflect.DoubleKind, protoreflect.FloatKind:
		return "a number"
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		return "a whole number that is not negative"
	case protoreflect.EnumKind:
		return "the name of a " + string(field.Enum().Name())
	}
	return field.Kind().String()
}

// describe formats a JSON value for an error message, truncated to 64 bytes.
func describe(raw []byte) string {
	const limit = 64
	s := strings.ToValidUTF8(strings.TrimSpace(string(raw)), "?")
	if len(s) > limit {
		s = strings.ToValidUTF8(s[:limit], "") + "…"
	}
	return s
}

// reason returns the text of a protojson error without the "proto:" prefix, whose spacing the library
// deliberately randomizes.
func reason(err error) string {
	s := strings.ReplaceAll(err.Error(), "\u00a0", " ")
	return strings.TrimPrefix(s, "proto: ")
}
