package fastpath

import (
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apiserver/pkg/cel/common"
)

// schema is a model.Structural with cached child schemas. CEL requests them on every field access.
type schema struct {
	model.Structural
	items      *schema
	properties map[string]common.Schema // values are *schema
	additional *schema                  // schema of additionalProperties
}

func newSchema(s *structural.Structural) *schema {
	if s == nil {
		return nil
	}
	out := &schema{Structural: model.Structural{Structural: s}, items: newSchema(s.Items)}
	if s.Properties != nil {
		out.properties = make(map[string]common.Schema, len(s.Properties))
		for name, prop := range s.Properties {
			out.properties[name] = newSchema(&prop)
		}
	}
	if s.AdditionalProperties != nil {
		out.additional = newSchema(s.AdditionalProperties.Structural)
	}
	return out
}

// structural returns the underlying schema.
func (s *schema) structural() *structural.Structural { return s.Structural.Structural }

// Items implements common.Schema.
func (s *schema) Items() common.Schema {
	if s.items == nil {
		return nil
	}
	return s.items
}

// Properties implements common.Schema.
func (s *schema) Properties() map[string]common.Schema { return s.properties }

// AdditionalProperties implements common.Schema.
func (s *schema) AdditionalProperties() common.SchemaOrBool {
	if s.structural().AdditionalProperties == nil {
		return nil
	}
	return additional{s}
}

// additional adapts a schema's additionalProperties to common.SchemaOrBool.
type additional struct{ of *schema }

// Schema implements common.SchemaOrBool.
func (m additional) Schema() common.Schema {
	if m.of.additional == nil {
		return nil
	}
	return m.of.additional
}

// Allows implements common.SchemaOrBool.
func (m additional) Allows() bool { return m.of.structural().AdditionalProperties.Bool }
