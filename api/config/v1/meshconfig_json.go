package configv1

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kjson "sigs.k8s.io/json"
)

// meshConfigJSON is the JSON form of a MeshConfig. The spec is encoded by protojson and the rest by
// encoding/json.
type meshConfigJSON struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata,omitzero"`
	Spec            json.RawMessage   `json:"spec,omitempty"`
	Status          json.RawMessage   `json:"status,omitempty"`
}

// MarshalJSON encodes c deterministically and preserves field presence. A nil spec is omitted, an
// empty spec becomes {}, and an explicit 0 or false is written.
func (c MeshConfig) MarshalJSON() ([]byte, error) {
	out := meshConfigJSON{TypeMeta: c.TypeMeta, Metadata: c.ObjectMeta}
	if c.Spec != nil {
		spec, err := protojson.Marshal(c.Spec)
		if err != nil {
			return nil, fmt.Errorf("encode spec: %w", err)
		}
		out.Spec = spec // encoding/json compacts it, which removes protojson's random spaces
	}
	if !reflect.ValueOf(c.Status).IsZero() {
		status, err := json.Marshal(c.Status)
		if err != nil {
			return nil, fmt.Errorf("encode status: %w", err)
		}
		out.Status = status
	}
	return json.Marshal(out)
}

// UnmarshalJSON decodes data with DecodeMeshConfig. On error, c is unchanged.
func (c *MeshConfig) UnmarshalJSON(data []byte) error {
	next, err := DecodeMeshConfig(data)
	if err != nil {
		return err
	}
	*c = *next
	return nil
}

// DecodeMeshConfig decodes a MeshConfig from JSON. Unknown spec fields are dropped and listed in
// UnknownFields. If a known spec field has the wrong type, it returns the object without its spec,
// along with a *FieldError. For any other error the object is nil.
//
// A malformed status is treated as empty. The CRD accepts arbitrary status content, which must not
// make the object unusable.
func DecodeMeshConfig(data []byte) (*MeshConfig, error) {
	var in meshConfigJSON
	// Match field names case-sensitively, as the API server does.
	if err := kjson.UnmarshalCaseSensitivePreserveInts(data, &in); err != nil {
		return nil, err
	}
	c := &MeshConfig{TypeMeta: in.TypeMeta, ObjectMeta: in.Metadata}
	if len(in.Status) > 0 && kjson.UnmarshalCaseSensitivePreserveInts(in.Status, &c.Status) != nil {
		c.Status = MeshConfigStatus{}
	}
	if len(in.Spec) == 0 || string(in.Spec) == "null" {
		return c, nil
	}
	var err error
	c.Spec, c.UnknownFields, err = DecodeSpec(in.Spec)
	return c, err
}

// DeepCopyInto deep-copies c into out.
func (c *MeshConfig) DeepCopyInto(out *MeshConfig) {
	*out = MeshConfig{TypeMeta: c.TypeMeta, UnknownFields: slices.Clone(c.UnknownFields)}
	c.ObjectMeta.DeepCopyInto(&out.ObjectMeta)
	if c.Spec != nil {
		out.Spec = proto.CloneOf(c.Spec)
	}
	c.Status.DeepCopyInto(&out.Status)
}

// DeepCopy returns a deep copy of c.
func (c *MeshConfig) DeepCopy() *MeshConfig {
	if c == nil {
		return nil
	}
	out := new(MeshConfig)
	c.DeepCopyInto(out)
	return out
}

// DeepCopyObject implements runtime.Object.
func (c *MeshConfig) DeepCopyObject() runtime.Object {
	if c == nil {
		return nil
	}
	return c.DeepCopy()
}
