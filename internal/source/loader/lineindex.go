package loader

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/manifest"
)

// lineIndex maps field paths to line numbers in a file. It parses the file on first use, because most
// files have no findings.
type lineIndex struct {
	text []byte
	once sync.Once
	docs []*yaml.Node // non-empty documents, numbered as in package manifest
}

func (o *lineIndex) read() []*yaml.Node {
	o.once.Do(func() {
		in := yaml.NewDecoder(bytes.NewReader(o.text))
		// Documents after a syntax error get no line numbers.
		for {
			var doc yaml.Node
			if in.Decode(&doc) != nil {
				return
			}
			if len(doc.Content) == 1 && doc.Content[0].Tag != "!!null" {
				o.docs = append(o.docs, doc.Content[0])
			}
		}
	})
	return o.docs
}

// of returns the line lookup for a document. If the document is a List, k selects the item.
func (o *lineIndex) of(number int, k object.Key) func(path string) int {
	return func(path string) int {
		docs := o.read()
		if number < 1 || number > len(docs) {
			return 0
		}
		n := docs[number-1]
		if items := child(n, "items"); items != nil && k != (object.Key{}) {
			n = item(items, k)
		}
		if n == nil {
			return 0
		}
		return line(n, path)
	}
}

// item returns the List item with the given key, or nil.
func item(list *yaml.Node, k object.Key) *yaml.Node {
	for _, n := range list.Content {
		kind, meta := child(n, "kind"), child(n, "metadata")
		if kind == nil || meta == nil || kind.Value != string(k.Kind) {
			continue
		}
		name, namespace := child(meta, "name"), child(meta, "namespace")
		if name != nil && name.Value == k.Name && (namespace == nil || namespace.Value == k.Namespace) {
			return n
		}
	}
	return nil
}

// line returns the line of the field at path, or of its closest existing parent.
func line(n *yaml.Node, path string) int {
	at := n.Line
	for _, step := range strings.FieldsFunc(path, func(r rune) bool { return r == '.' || r == '[' || r == ']' }) {
		for n.Kind == yaml.AliasNode {
			n = n.Alias
		}
		next := (*yaml.Node)(nil)
		switch n.Kind {
		case yaml.MappingNode:
			for i := 0; i+1 < len(n.Content); i += 2 {
				if n.Content[i].Value == step {
					at, next = n.Content[i].Line, n.Content[i+1]
				}
			}
		case yaml.SequenceNode:
			if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(n.Content) {
				next = n.Content[i]
				at = next.Line
			}
		default: // scalars have no children
		}
		if next == nil {
			return at
		}
		n = next
	}
	return at
}

func child(n *yaml.Node, name string) *yaml.Node {
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i+1]
		}
	}
	return nil
}

// ofSyntaxError returns a lookup for the line in the error message, or else for the start of the
// document.
func (o *lineIndex) ofSyntaxError(err *manifest.SyntaxError) func(string) int {
	if m := regexp.MustCompile(`\bline (\d+)`).FindStringSubmatch(err.Err.Error()); m != nil {
		if n, convErr := strconv.Atoi(m[1]); convErr == nil {
			return func(string) int { return n }
		}
	}
	return o.of(err.Document, object.Key{})
}
