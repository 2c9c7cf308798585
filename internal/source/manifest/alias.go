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
func checkAliasExpansion(text []byte) error {
	if bytes.IndexByte(text, '&') < 0 || bytes.IndexByte(text, '*') < 0 {
		return nil
	}
	var content any
	// Syntax errors are reported later, by the conversion to JSON.
	if err := goyaml.Unmarshal(text, &content); err == nil && subtractSize(content, maxExpanded) <= 0 {
		return fmt.Errorf("exceeds %d bytes after expanding YAML aliases", maxExpanded)
	}
	return nil
}

// subtractSize returns budget minus the expanded size of v. It stops early once the budget is used up.
func subtractSize(v any, budget int) int {
	switch v := v.(type) {
	case string:
		return budget - len(v)
	case []any:
		for i := 0; i < len(v) && budget > 0; i++ {
			budget = subtractSize(v[i], budget)
		}
	case map[any]any:
		for key, value := range v {
			if budget = subtractSize(value, subtractSize(key, budget)); budget <= 0 {
				break
			}
		}
	}
	return budget - 1
}
