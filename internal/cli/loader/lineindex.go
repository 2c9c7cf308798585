package loader

import (
	"bytes"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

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

// forDocument returns a function that finds the line of a field in a document. If the document is a
// List, item is the path of the object within it.
func (o *lineIndex) forDocument(number int, item string) func(path string) int {
	return func(path string) int {
		docs := o.read()
		if number < 1 || number > len(docs) {
			return 0
		}
		return line(docs[number-1], item+"."+path)
	}
}

// line returns the line of the field at path, or of its closest existing parent.
func line(n *yaml.Node, path string) int {
	at := n.Line
	for n != nil {
		for n.Kind == yaml.AliasNode {
			n = n.Alias
		}
		path = strings.TrimLeft(path, ".[]")
		// Keys can contain dots, as tls.crt does, so the longest match wins.
		parent, step := n, ""
		n = nil
		for i, child := range parent.Content {
			name, value := strconv.Itoa(i), child
			if parent.Kind == yaml.MappingNode {
				if i%2 == 1 {
					continue
				}
				name, value = child.Value, parent.Content[i+1]
			}
			if rest, ok := strings.CutPrefix(path, name); ok && len(name) > len(step) && (rest == "" || strings.ContainsAny(rest[:1], ".[]")) {
				at, n, step = child.Line, value, name
			}
		}
		path = path[len(step):]
	}
	return at
}

// forSyntaxError returns a lookup for the line in the error message, or else for the start of the
// document.
func (o *lineIndex) forSyntaxError(err *manifest.SyntaxError) func(string) int {
	if n := manifest.LineIn(err.Err.Error()); n > 0 {
		return func(string) int { return n }
	}
	return o.forDocument(err.Document, "")
}
