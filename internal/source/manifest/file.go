package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
)

// File is a parsed file.
type File struct {
	Documents []Document
	Err       error // a [*SyntaxError] or ErrEmpty; there are then no documents
	// Salvaged holds the Key and Raw of each policy that fails closed, if Err is a [*SyntaxError]. Raw may
	// have only the policy's targets, and the key's name is empty if it could not be read. It also holds each
	// Ingress, whose Raw may have only the metadata, or is nil if the annotations cannot be read.
	Salvaged []Document
	// Skip is set if the file seems to belong to another tool, and says why. Documents and Err matter
	// then only to a caller that knows the file to have held manifests before.
	Skip string
}

// ParseFile parses a YAML or JSON file, given its slash-separated path.
func ParseFile(name string, data []byte) File {
	text, err := decodeText(data)
	if err != nil {
		return File{Err: &SyntaxError{Document: 1, Err: err}}
	}
	parse, unrelated := Parse, unrelatedYAML
	if strings.EqualFold(path.Ext(name), ".json") {
		parse, unrelated = ParseJSON, unrelatedJSON
	}
	var f File
	f.Documents, f.Err = parse(text)
	syntax, malformed := errors.AsType[*SyntaxError](f.Err)
	if malformed {
		f.Salvaged = salvage(text)
	}
	switch {
	case malformed && unrelated(text),
		len(f.Documents) > 0 && !slices.ContainsFunc(f.Documents, func(d Document) bool { return resemblesManifest(d.content) }):
		f.Skip = "is not a manifest: no document describes a Kubernetes object"
	case malformed && templateAction.Match(text):
		syntax.Err = fmt.Errorf("%w; the file %s", syntax.Err, TemplateAdvice)
	}
	return f
}

// unrelatedYAML reports whether text is YAML in which nothing resembles a manifest. It allows duplicate
// keys and overrides of merged keys, because other tools do.
func unrelatedYAML(text []byte) bool {
	for _, c := range split(text) {
		if checkAliasExpansion(c.text) != nil {
			return false
		}
		if js, err := yaml.YAMLToJSON(c.text); err != nil || !unrelatedJSON(js) {
			return false
		}
	}
	return true
}

// unrelatedJSON is like unrelatedYAML for one JSON value.
func unrelatedJSON(text []byte) bool {
	var value any
	return json.Unmarshal(text, &value) == nil && !resemblesManifest(value)
}

// resemblesManifest reports whether a document was meant as a Kubernetes object, however damaged.
// One familiar field is not enough: Chart.yaml has an apiVersion, and Helm values often have a kind
// or metadata.
func resemblesManifest(value any) bool {
	switch value := value.(type) {
	case string: // a manifest without valid colons is one scalar
		return strings.Contains(value, "apiVersion")
	case []any:
		return slices.ContainsFunc(value, resemblesManifest)
	case map[string]any:
		apiVersion, _ := value["apiVersion"].(string)
		kind, _ := value["kind"].(string)
		group := groupOf(apiVersion)
		if group == "kustomize.config.k8s.io" {
			return false
		}
		_, supported := routing.Describe(object.Kind(kind))
		has := func(path ...string) bool { _, ok := valueAt(value, path); return ok }
		return supported || group == gatewayv1.GroupName || group == configv1.GroupName || apiVersion == "v1" && !has("name") ||
			hasObjectFields(value) ||
			slices.ContainsFunc(append(foreign.Fields(), "gatewayClassName"), func(field string) bool { return has("spec", field) })
	}
	return false
}

// hasObjectFields reports whether a document has both apiVersion and kind, or a name and another
// top-level field of an object. It allows for typos.
func hasObjectFields(content map[string]any) bool {
	has := func(field string) bool { return spelledLike(content, field) != "" }
	_, named := valueAt(content, []string{spelledLike(content, "metadata"), "name"})
	return has("apiVersion") && has("kind") || named && (has("apiVersion") || has("kind") || has("spec"))
}

// spelledLike returns the key of content that is field or is one typo away from it, or "".
func spelledLike(content map[string]any, field string) string {
	found := ""
	for name := range content {
		if oneTypo(strings.TrimFunc(name, isLookalike), field) {
			found = max(found, name)
		}
	}
	return found
}

// oneTypo reports whether two words differ at most by case, and by one letter or one swap of neighbors.
func oneTypo(typed, word string) bool {
	for i := 1; i < len(word) && len(typed) == len(word); i++ {
		if strings.EqualFold(typed, word[:i-1]+word[i:i+1]+word[i-1:i]+word[i+1:]) {
			return true
		}
	}
	return spelling.Distance(typed, word) <= 1
}
