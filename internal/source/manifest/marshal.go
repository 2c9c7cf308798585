package manifest

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
)

// marshal returns the same bytes as json.Marshal, which is several times slower for decoded content. The
// bytes must not change, because the state directory holds their hashes.
func marshal(content any) ([]byte, error) {
	var buffer [2 << 10]byte
	out, err := appendJSON(buffer[:0], content)
	return bytes.Clone(out), err
}

func appendJSON(out []byte, v any) (_ []byte, err error) {
	switch v := v.(type) {
	case string:
		if !needsEscapes(v) {
			return append(append(append(out, '"'), v...), '"'), nil
		}
	case int64:
		return strconv.AppendInt(out, v, 10), nil
	case []any:
		if len(v) == 0 {
			break
		}
		separator := byte('[')
		for _, item := range v {
			if out, err = appendJSON(append(out, separator), item); err != nil {
				return nil, err
			}
			separator = ','
		}
		return append(out, ']'), nil
	case map[string]any:
		names := make([]string, 0, 8)
		for name := range v {
			names = append(names, name)
		}
		if len(v) == 0 || slices.ContainsFunc(names, needsEscapes) {
			break
		}
		slices.Sort(names)
		separator := byte('{')
		for _, name := range names {
			out = append(append(append(out, separator, '"'), name...), '"', ':')
			if out, err = appendJSON(out, v[name]); err != nil {
				return nil, err
			}
			separator = ','
		}
		return append(out, '}'), nil
	}
	text, err := json.Marshal(v)
	return append(out, text...), err
}

// needsEscapes reports whether json.Marshal might not copy s unchanged.
func needsEscapes(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return true
		}
	}
	return false
}
