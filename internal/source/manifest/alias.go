package manifest

import (
	"bytes"
	"fmt"

	goyaml "go.yaml.in/yaml/v2"
)

// maxExpanded is the maximum size of a document in bytes after expanding YAML aliases.
const maxExpanded = 32 << 20

// checkAliasExpansion rejects a document that expands beyond maxExpanded. The YAML library limits the
// number of aliases but not the size of their targets.
func bounded(text []byte) error {
	if bytes.IndexByte(text, '&') < 0 || bytes.IndexByte(text, '*') < 0 {
		return nil
	}
	var content any
	// Syntax errors are reported later, by the conversion to JSON.
	if err := goyaml.Unmarshal(text, &content); err == nil && sizeOf(content, maxExpanded) <= 0 {
		return fmt.Errorf("exceeds %d bytes after expanding YAML aliases", maxExpanded)
	}
	return nil
}

// subtractSize returns budget minus the expanded size of v. It stops early once the budget is used up.
func sizeOf(v any, room int) int {
	switch v := v.(type) {
	case string:
		return room - len(v)
	case []any:
		for i := 0; i < len(v) && room > 0; i++ {
			room = sizeOf(v[i], room)
		}
	case map[any]any:
		for key, value := range v {
			if room = sizeOf(value, sizeOf(key, room)); room <= 0 {
				break
			}
		}
	}
	return room - 1
}
