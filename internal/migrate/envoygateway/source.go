package envoygateway

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	kjson "sigs.k8s.io/json"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// source is an object of Envoy Gateway.
type source struct {
	*migrate.Subject
	valid  bool // The object has no unknown, unsupported or malformed field.
	used   bool
	merges bool
}

// decodeAll returns the objects of a kind, oldest first, and reports the fields that Spec does not convert.
func decodeAll[Spec any](c *converter, kind object.Kind) (out []*source) {
	for _, subject := range c.Subjects(kind) {
		s := &source{Subject: subject}
		s.valid = subject.Decode(new(Spec))
		mergeType := s.fields()["mergeType"]
		s.merges = mergeType != nil && mergeType != "Replace"
		out = append(out, s)
	}
	return out
}

func byName(sources []*source) map[key.Name]*source {
	index := map[key.Name]*source{}
	for _, s := range sources {
		index[key.NameOf(s.Key)] = s
	}
	return index
}

// effective is the object that applies somewhere, with the less specific one into which it is merged. The zero
// value means that none applies. Findings go to the more specific object.
type effective struct {
	*source
	base *source
}

func (e effective) exists() bool { return e.source != nil }

func (e effective) sources() []*source {
	return slices.DeleteFunc([]*source{e.source, e.base}, func(s *source) bool { return s == nil })
}

// understood reports whether both objects are valid.
func (e effective) understood() bool {
	return !slices.ContainsFunc(e.sources(), func(s *source) bool { return !s.valid })
}

// share records that an object replaces both sources.
func (e effective) share(o object.Object) {
	for _, s := range e.sources() {
		s.used = true
		s.Share(o)
	}
}

// parse returns the merged spec. After an error, which decodeAll has reported, the spec is incomplete.
func parse[Spec any](e effective) (spec Spec, err error) {
	if !e.exists() {
		return spec, nil
	}
	merged := e.fields()
	if e.base != nil {
		merged = merge(e.base.fields(), merged, merged["mergeType"] == "StrategicMerge")
	}
	text, err := json.Marshal(merged)
	if err != nil {
		return spec, err
	}
	err = kjson.UnmarshalCaseSensitivePreserveInts(text, &spec)
	return spec, err
}

// specOf is like parse, for callers that accept an incomplete spec or check understood.
func specOf[Spec any](e effective) Spec {
	spec, _ := parse[Spec](e)
	return spec
}

// fields is a JSON object.
type fields = map[string]any

// fields returns a new copy of the spec, prepared for merging.
func (s *source) fields() fields {
	var whole struct {
		Spec fields `json:"spec"`
	}
	_ = kjson.UnmarshalCaseSensitivePreserveInts(s.Raw, &whole) // Subject.Decode reports a malformed spec.
	applyDefaults("spec", whole.Spec, s.Key.Namespace)
	return whole.Spec
}

// applyDefaults does the work of the API server, whose defaults override the base of a merge. It also records the
// namespace from which each reference is made.
func applyDefaults(name string, value any, namespace string) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			applyDefaults(name, item, namespace)
		}
	case fields:
		maps.DeleteFunc(v, func(_ string, member any) bool { return member == nil })
		for member, inner := range v {
			applyDefaults(member, inner, namespace)
		}
		for member, fallback := range schemaDefaults(name) {
			if v[member] == nil {
				v[member] = fallback
			}
		}
		if strings.HasSuffix(strings.TrimSuffix(name, "s"), "Ref") || name == "users" || name == "clientSecret" {
			v["$from"] = namespace
		}
	}
}

func schemaDefaults(name string) fields {
	switch name {
	case "circuitBreaker":
		return fields{"maxConnections": 1024, "maxPendingRequests": 1024, "maxParallelRequests": 1024}
	case "retry":
		return fields{"numRetries": 2}
	case "active":
		return fields{"timeout": "1s", "interval": "3s", "unhealthyThreshold": 3, "healthyThreshold": 1}
	case "envoyService":
		return fields{"type": "LoadBalancer", "externalTrafficPolicy": "Local"}
	}
	return nil
}

// merge applies a JSON merge patch or a strategic merge patch to base, which it modifies.
func merge(base, patch fields, strategic bool) fields {
	if base == nil {
		return patch
	}
	for name, value := range patch {
		switch v := value.(type) {
		case fields:
			inherited, _ := base[name].(fields)
			value = merge(inherited, v, strategic)
		case []any:
			inherited, _ := base[name].([]any)
			if len(v) == 0 || strategic && mergeKey(name) != "" { // Envoy Gateway omits an empty list from the patch.
				value = mergeList(inherited, v, mergeKey(name))
			}
		}
		base[name] = value
	}
	return base
}

// mergeKey returns the member by which a strategic merge pairs the items of a list. Other lists are replaced.
func mergeKey(list string) string {
	switch list {
	case "compression", "compressor", "httpUpgrade":
		return "type"
	case "contextExtensions", "env":
		return "name"
	case "topologySpreadConstraints":
		return "topologyKey"
	}
	return ""
}

func mergeList(base, patch []any, by string) []any {
	for _, item := range base {
		inherited, _ := item.(fields)
		i := slices.IndexFunc(patch, func(other any) bool {
			own, isObject := other.(fields)
			return isObject && inherited[by] != nil && equal(own[by], inherited[by])
		})
		if i < 0 {
			patch = append(patch, item)
		} else {
			own, _ := patch[i].(fields)
			patch[i] = merge(inherited, own, true)
		}
	}
	return patch
}
