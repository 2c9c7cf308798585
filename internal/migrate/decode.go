package migrate

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	strictjson "sigs.k8s.io/json"

	"aether.io/aether/internal/routing/key"
)

// Decode is like [Subject.DecodeAt] for the whole spec. If it returns false, the subject is closed.
func (s *Subject) Decode(spec any) bool {
	var whole struct {
		APIVersion string          `json:"apiVersion"`
		Kind       string          `json:"kind"`
		Metadata   json.RawMessage `json:"metadata"`
		Spec       json.RawMessage `json:"spec"`
		Status     json.RawMessage `json:"status"`
	}
	outer := s.DecodeAt("", s.Raw, &whole)
	inner := s.DecodeAt("spec", whole.Spec, spec)
	s.closed = s.closed || !outer || !inner
	return outer && inner
}

// DecodeAt decodes the JSON of a field into a pointer. The type declares the fields that the converter consumes, and
// every other field is reported as unsupported. A declared field with the tag "ignored", "differs" or "unsupported"
// gets that tag's message if it is set. The result is false if a field is unsupported or malformed.
func (s *Subject) DecodeAt(path string, raw json.RawMessage, into any) bool {
	s.handled = true
	if len(raw) == 0 {
		return true
	}
	check := fieldCheck{subject: s}
	check.value(path, raw, reflect.TypeOf(into))
	err := strictjson.UnmarshalCaseSensitivePreserveInts(raw, into)
	if err != nil && !check.failed {
		check.fail(path, err.Error())
	}
	return !check.failed
}

// fieldCheck compares JSON with a Go type.
type fieldCheck struct {
	subject *Subject
	failed  bool
}

func (c *fieldCheck) fail(path, message string) {
	c.failed = true
	c.subject.Unsupported(path, "%s", message)
}

func isNull(raw json.RawMessage) bool { return string(raw) == "null" }

func (c *fieldCheck) value(path string, raw json.RawMessage, t reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	opaque := reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) || t == reflect.TypeFor[[]byte]() ||
		reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	var err error
	switch {
	case !opaque && (t.Kind() == reflect.Struct || t.Kind() == reflect.Map):
		err = c.object(path, raw, t)
	case !opaque && t.Kind() == reflect.Slice:
		err = c.list(path, raw, t.Elem())
	default:
		err = json.Unmarshal(raw, reflect.New(t).Interface())
	}
	if err != nil {
		c.fail(path, "the value has the wrong type or format")
	}
}

func (c *fieldCheck) list(path string, raw json.RawMessage, element reflect.Type) error {
	var items []json.RawMessage
	err := json.Unmarshal(raw, &items)
	for i, item := range items {
		at := fmt.Sprintf("%s[%d]", path, i)
		if isNull(item) {
			c.fail(at, "the entry has no value")
		}
		c.value(at, item, element)
	}
	return err
}

func (c *fieldCheck) object(path string, raw json.RawMessage, t reflect.Type) error {
	var fields map[string]json.RawMessage
	err := json.Unmarshal(raw, &fields)
	for _, name := range key.Sorted(fields, strings.Compare) {
		switch {
		case isNull(fields[name]): // An API server drops such a field.
		case t.Kind() == reflect.Map:
			c.value(path+"["+name+"]", fields[name], t.Elem())
		default:
			c.field(strings.TrimPrefix(path+"."+name, "."), fields[name], fieldByJSONName(t, name))
		}
	}
	return err
}

func (c *fieldCheck) field(path string, raw json.RawMessage, f reflect.StructField) {
	switch {
	case f.Type == nil:
		c.fail(path, "the field is unknown or has no equivalent")
	case f.Tag.Get("unsupported") != "":
		c.fail(path, f.Tag.Get("unsupported"))
	case f.Tag.Get("differs") != "":
		c.subject.Differs(path, "%s", f.Tag.Get("differs"))
	case f.Tag.Get("ignored") != "":
		c.subject.Info(path, "%s", f.Tag.Get("ignored"))
	default:
		c.value(path, raw, f.Type)
	}
}

// fieldByJSONName returns the zero value if neither the struct nor an inlined one has the field.
func fieldByJSONName(t reflect.Type, name string) reflect.StructField {
	for _, f := range reflect.VisibleFields(t) {
		if tagged, _, _ := strings.Cut(f.Tag.Get("json"), ","); tagged == name && name != "" {
			return f
		}
	}
	return reflect.StructField{}
}
