package manifest

import (
	"errors"
	"unicode/utf8"

	goyaml "go.yaml.in/yaml/v2"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/source/manifest/simpleyaml"
)

// read returns the document both as JSON and as a decoded value. Line numbers in errors refer to the
// whole file.
func (c chunk) read() (js []byte, value any, err error) {
	if err := checkAliasExpansion(c.text); err != nil {
		return nil, nil, err
	}
	if value, ok := direct(c.text); ok {
		if js, err = marshal(value); err == nil {
			return js, value, nil
		}
	}
	if js, err = yaml.YAMLToJSONStrict(c.text); err != nil {
		return nil, nil, shiftLines(err, c.line)
	}
	value, err = fromJSON(js)
	return js, value, err
}

// fromJSON decodes JSON as an API server does. It preserves integers and rejects duplicate fields.
func fromJSON(js []byte) (value any, err error) {
	twice, err := kjson.UnmarshalStrict(js, &value, kjson.DisallowDuplicateFields)
	if err != nil || len(twice) > 0 {
		return nil, errors.Join(append(twice, err)...)
	}
	return value, nil
}

// direct decodes YAML without the slower conversion to JSON. It handles only values that are the same
// in both formats: null, strings, booleans, integers, lists and maps with string keys. For anything
// else, including errors, it returns false.
func direct(text []byte) (value any, ok bool) {
	if fields, ok := simpleyaml.Decode(text); ok {
		return fields, true
	}
	if goyaml.UnmarshalStrict(text, &value) != nil {
		return nil, false
	}
	return asJSON(value)
}

func asJSON(v any) (any, bool) {
	switch v := v.(type) {
	case nil, bool:
		return v, true
	case string:
		return v, utf8.ValidString(v)
	case int:
		return int64(v), true
	case []any:
		for i := range v {
			item, ok := asJSON(v[i])
			if !ok {
				return nil, false
			}
			v[i] = item
		}
		return v, true
	case map[any]any:
		out := make(map[string]any, len(v))
		for key, value := range v {
			name, isText := key.(string)
			field, ok := asJSON(value)
			if !ok || !isText || !utf8.ValidString(name) {
				return nil, false
			}
			out[name] = field
		}
		return out, true
	}
	return nil, false
}
