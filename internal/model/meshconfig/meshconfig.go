// Package meshconfig parses and validates MeshConfigs and computes their effective settings. The
// admission webhook, the controller and the file source all use it, so they apply the same rules.
// Errors include the path of the invalid field. The package is stateless and does no I/O.
package meshconfig

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
)

// Invalid is an error that lists the invalid fields of a MeshConfig, sorted by path.
type Invalid struct {
	Fields []configv1.FieldError // never empty; paths are relative to spec
}

func (e *Invalid) Error() string {
	lines := make([]string, len(e.Fields))
	for i := range e.Fields {
		lines[i] = e.Fields[i].Error()
	}
	return strings.Join(lines, "; ")
}

// Load parses one MeshConfig object from YAML or JSON and validates its spec. Unknown fields are
// listed in UnknownFields. If the spec is invalid, the error is an *Invalid.
func Load(data []byte) (*configv1.MeshConfig, error) {
	js, err := toJSON(data)
	if err != nil {
		return nil, fmt.Errorf("read MeshConfig: %w", err)
	}
	c, nameProblem, fields, err := read(js)
	switch {
	case err != nil:
		return nil, err
	case nameProblem != "":
		return nil, errors.New("read MeshConfig: metadata.name: " + nameProblem)
	case len(fields) > 0:
		return nil, &Invalid{Fields: fields}
	}
	return c, nil
}

// Violation is an invalid field of a MeshConfig.
type Violation struct {
	Field  string // path from the root of the object
	Detail string
}

func (v Violation) String() string { return v.Field + ": " + v.Detail }

// ValidateObject validates a MeshConfig in the JSON form that the API server sends. It returns one entry per
// invalid field: metadata.name first, then the spec fields sorted
// by path. c is nil if any field is invalid, and never includes metadata or status. An error means
// that the input is not a MeshConfig.
func ValidateObject(object []byte) (c *configv1.MeshConfig, problems []Violation, err error) {
	in, nameProblem, err := decodeHeader(object)
	if err != nil {
		return nil, nil, err
	}
	c = &configv1.MeshConfig{TypeMeta: in.TypeMeta}
	var fields []configv1.FieldError
	if in.hasSpec() {
		c.Spec, c.UnknownFields, fields = decode(in.Spec)
	}
	if nameProblem != "" {
		problems = append(problems, Violation{"metadata.name", nameProblem})
	}
	for i := range fields {
		problems = append(problems, Violation{strings.TrimSuffix("spec."+fields[i].Path, "."), fields[i].Detail})
	}
	if len(problems) > 0 {
		return nil, problems, nil
	}
	return c, nil, nil
}

// document holds the fields that are checked before an object is fully decoded.
type document struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec json.RawMessage `json:"spec"`
}

func (d document) hasSpec() bool { return len(d.Spec) > 0 && string(d.Spec) != "null" }

// decodeHeader partially decodes a JSON object and checks its type and name. The second result describes an
// invalid name, and is empty for a valid one.
func decodeHeader(js []byte) (in document, nameProblem string, err error) {
	if err := kjson.UnmarshalCaseSensitivePreserveInts(js, &in); err != nil {
		return in, "", fmt.Errorf("read MeshConfig: %w", err)
	}
	if want := configv1.GroupVersion().String(); in.APIVersion != want || in.Kind != configv1.KindMeshConfig {
		return in, "", fmt.Errorf("read MeshConfig: want %s %s, got %.64q %.64q", want, configv1.KindMeshConfig, in.APIVersion, in.Kind)
	}
	if in.Metadata.Name != configv1.MeshConfigName {
		nameProblem = fmt.Sprintf("want %q, got %.253q", configv1.MeshConfigName, in.Metadata.Name)
	}
	return in, nameProblem, nil
}

// read decodes a MeshConfig from JSON. The second result describes an invalid name. If the spec is
// invalid, fields lists the errors and c is nil.
func read(js []byte) (c *configv1.MeshConfig, nameProblem string, fields []configv1.FieldError, err error) {
	in, nameProblem, err := decodeHeader(js)
	if err != nil {
		return nil, "", nil, err
	}
	if in.hasSpec() {
		if _, _, fields = decode(in.Spec); len(fields) > 0 {
			return nil, nameProblem, fields, nil
		}
	}
	c = &configv1.MeshConfig{}
	if err := json.Unmarshal(js, c); err != nil {
		return nil, "", nil, fmt.Errorf("read MeshConfig: %w", err)
	}
	return c, nameProblem, nil, nil
}

// Parse parses and validates a bare spec in YAML or JSON, such as the output of Format. unknown lists
// the paths of dropped fields. If the spec is invalid, the error is an *Invalid. Empty input is an
// error, so that a truncated file never means "inherit everything".
func Parse(data []byte) (spec *configv1.MeshConfigSpec, unknown []string, err error) {
	js, err := toJSON(data)
	if err != nil {
		return nil, nil, fmt.Errorf("read mesh config spec: %w", err)
	}
	spec, unknown, fields := decode(js)
	if len(fields) > 0 {
		return nil, nil, &Invalid{Fields: fields}
	}
	return spec, unknown, nil
}

// Format encodes a spec as deterministic YAML that round-trips through Parse, including field
// presence. A nil spec is encoded as an empty spec.
func Format(spec *configv1.MeshConfigSpec) ([]byte, error) {
	js, err := protojson.Marshal(spec)
	if err != nil {
		return nil, fmt.Errorf("write mesh config spec: %w", err)
	}
	return yaml.JSONToYAML(js)
}

// Merge returns a deep copy of base, overridden by each field that is set in over. It is associative
// and treats nil as an empty spec. The arguments are not modified.
func Merge(base, over *configv1.MeshConfigSpec) *configv1.MeshConfigSpec {
	out := &configv1.MeshConfigSpec{}
	proto.Merge(out, base)
	proto.Merge(out, over)
	return out
}

// toJSON converts a single YAML document to JSON. It rejects additional documents and duplicate keys,
// which would otherwise be silently dropped.
func toJSON(data []byte) ([]byte, error) {
	docs := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(data)))
	var one []byte
	for {
		doc, err := docs.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		js, err := yaml.YAMLToJSONStrict(doc)
		if err != nil {
			return nil, err
		}
		switch {
		case bytes.Equal(js, []byte("null")): // the document contains only comments
		case one != nil:
			return nil, errors.New("more than one document")
		default:
			one = js
		}
	}
	if one == nil {
		return nil, errors.New("no content (use {} for an empty spec)")
	}
	return one, nil
}
