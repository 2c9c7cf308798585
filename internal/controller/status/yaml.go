package status

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	kjson "sigs.k8s.io/json"
)

// encode converts the JSON form of v to block-style YAML with sorted keys.
//
// It avoids sigs.k8s.io/yaml because standalone mode writes one file per route, competing with
// updates to proxies. For 3,000 routes, the library takes 1.2 s of CPU time and allocates 500 MB,
// against 0.2 s and 20 MB here (BenchmarkEncode on one AMD EPYC core).
func encode(v any) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	var tree map[string]any
	if err := kjson.UnmarshalCaseSensitivePreserveInts(data, &tree); err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	var w yamlWriter
	w.Grow(len(data) * 3 / 2)
	w.fields(tree, 0, false)
	return w.Bytes(), nil
}

type yamlWriter struct{ bytes.Buffer }

func (w *yamlWriter) indent(depth int) {
	for range depth {
		w.WriteString("  ")
	}
}

// fields writes a mapping, one key per line. If continues is set, the first key goes on the current
// line.
func (w *yamlWriter) fields(m map[string]any, depth int, continues bool) {
	keys := make([]string, 0, 8)
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for i, k := range keys {
		if i > 0 || !continues {
			w.indent(depth)
		}
		w.text(k)
		w.WriteByte(':')
		w.value(m[k], depth)
	}
}

// value writes the value that follows a key or a list marker.
func (w *yamlWriter) value(v any, depth int) {
	switch v := v.(type) {
	case map[string]any:
		if len(v) > 0 {
			w.WriteByte('\n')
			w.fields(v, depth+1, false)
			return
		}
	case []any:
		if len(v) > 0 {
			w.WriteByte('\n')
			w.items(v, depth)
			return
		}
	}
	w.WriteByte(' ')
	w.scalar(v)
	w.WriteByte('\n')
}

func (w *yamlWriter) items(l []any, depth int) {
	for _, v := range l {
		w.indent(depth)
		w.WriteByte('-')
		if m, ok := v.(map[string]any); ok && len(m) > 0 {
			w.WriteByte(' ')
			w.fields(m, depth+1, true)
			continue
		}
		w.value(v, depth+1)
	}
}

// scalar writes a scalar, an empty mapping or an empty list.
func (w *yamlWriter) scalar(v any) {
	if s, ok := v.(string); ok {
		w.text(s)
		return
	}
	w.asJSON(v)
}

func (w *yamlWriter) text(s string) {
	if plain(s) {
		w.WriteString(s)
		return
	}
	w.asJSON(s)
}

func (w *yamlWriter) asJSON(v any) {
	out := json.NewEncoder(&w.Buffer) // JSON scalars are valid YAML
	out.SetEscapeHTML(false)
	_ = out.Encode(v)       // cannot fail: v was decoded from JSON
	w.Truncate(w.Len() - 1) // drop the trailing newline
}

// plain reports whether s is safe without quotes. It errs on the side of quoting.
func plain(s string) bool {
	for i := range len(s) {
		c := s[i]
		letter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
		if !letter && (i == 0 || !('0' <= c && c <= '9') && strings.IndexByte(" _./-", c) < 0) {
			return false
		}
	}
	if s == "" || s[len(s)-1] == ' ' {
		return false
	}
	keywords := []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}
	return !slices.ContainsFunc(keywords, func(word string) bool { return strings.EqualFold(s, word) })
}
