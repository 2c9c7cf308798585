// Package manifest parses and validates Kubernetes manifests as an API server would. It returns typed
// objects with defaults, or findings that name the document and field. All served versions of a kind
// decode to the same Go type.
//
// The package is stateless and does no I/O. It drops the status and the metadata that a server sets
// (uid, resourceVersion, generation, creationTimestamp). The source then assigns that metadata.
package manifest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
)

// Severity describes how a finding affects the object.
type Severity string

const (
	// Refused means that the document is rejected and does not take effect.
	Refused Severity = "Refused"
	// Warning means that the object takes effect but may not behave as intended.
	Warning Severity = "Warning"
	// Ignored means that Aether does not support the document's kind, or that an alpha route is invalid.
	Ignored Severity = "Ignored"
)

// Finding is an error, warning or note about a document.
type Finding struct {
	Severity     Severity
	Path         string // field path such as spec.rules[0].name; empty for the whole document
	Message      string // does not repeat the path
	Unknown      bool   // the finding is about an unknown field
	Experimental bool   // only the Gateway API's experimental channel has the field or value
	Pasted       bool   // a valid value has an invisible or typographic character
	Empty        bool   // a null or an empty list can widen access

	UnsupportedKind metav1.TypeMeta // set if the document is ignored because of its kind
}

// Document is one parsed object that has not been validated yet.
type Document struct {
	Number   int        // 1-based index in the file; the items of a List share it
	Key      object.Key // zero if the document is not a supported object; see Findings
	Raw      []byte     // the object as JSON
	Findings []Finding
	Item     string          // the path of the object within its List, such as items[2]
	Foreign  *foreign.Object // set for an unsupported kind that targets other objects
	Stored   bool            // the object comes from an API server; the caller sets it

	content map[string]any // the decoded form of Raw; Decode modifies and then drops it
	pasted  []pasted
}

// Ignored reports whether an unsupported kind is the only reason that a document has no key.
func (d *Document) Ignored() bool {
	return !slices.ContainsFunc(d.Findings, func(f Finding) bool { return f.Severity != Ignored })
}

// SyntaxError means that a file cannot be parsed. None of its documents are used.
type SyntaxError struct {
	Document int // 1-based index of the first malformed document
	Err      error
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("document %d: %v", e.Document, e.Err) }

func (e *SyntaxError) Unwrap() error { return e.Err }

// ErrEmpty means that a file has no documents. Such a file may be in the middle of a write, so the
// file source does not delete its objects.
var ErrEmpty = errors.New("contains no documents; to delete its objects, delete the file")

// Parse splits a YAML stream into documents and identifies the object in each. Every item of a List
// becomes a document. The error is a [*SyntaxError] or ErrEmpty.
func Parse(data []byte) ([]Document, error) {
	var docs []Document
	number := 0
	for _, chunk := range split(data) {
		js, value, err := chunk.read()
		if err != nil {
			return nil, &SyntaxError{Document: number + 1, Err: chunk.explain(err)}
		}
		if bytes.Equal(js, []byte("null")) { // empty or only comments
			continue
		}
		number++
		if docs, err = chunk.expand(docs, Document{Number: number, Raw: js}, value, chunk.lookalikes()); err != nil {
			return nil, err
		}
	}
	if number == 0 {
		return nil, ErrEmpty
	}
	return docs, nil
}

// ParseJSON is like Parse for a stream of JSON objects.
func ParseJSON(data []byte) ([]Document, error) {
	var docs []Document
	whole := chunk{text: data}
	offsets := slices.DeleteFunc(whole.lookalikes(), func(at int) bool { return data[at] == '\t' }) // tabs indent JSON
	stream := json.NewDecoder(bytes.NewReader(data))
	for number := 1; ; number++ {
		var js json.RawMessage
		start := int(stream.InputOffset())
		err := stream.Decode(&js)
		if errors.Is(err, io.EOF) && number > 1 {
			return docs, nil
		}
		if errors.Is(err, io.EOF) {
			return nil, ErrEmpty
		}
		if err != nil {
			return nil, &SyntaxError{Document: number, Err: whole.locateJSON(err, start)}
		}
		value, err := fromJSON(js)
		if err != nil {
			return nil, &SyntaxError{Document: number, Err: err}
		}
		if docs, err = whole.expand(docs, Document{Number: number, Raw: js}, value, offsets); err != nil {
			return nil, err
		}
	}
}

// locateJSON adds the position, and the character if it is a lookalike, to a JSON syntax error. The
// malformed value starts at the given offset.
func (c chunk) locateJSON(err error, start int) error {
	// The offsets of a Decoder's errors do not count all bytes of a stream, so parse the value again.
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(c.text[start:], new(json.RawMessage)))
	if !ok {
		return err
	}
	at := start + max(int(syntax.Offset)-1, 0)
	if r, _ := utf8.DecodeRune(c.text[at:]); isLookalike(r) {
		return errors.New(c.describe(at))
	}
	return fmt.Errorf("%s: %w", c.position(at), err)
}

// errNotObject means that a document is a list or a scalar.
var errNotObject = errors.New("is not an object with apiVersion and kind")

// expand appends value as the document d, or its items if it is a List. The chunk is the text of
// value, and has lookalike characters at the given offsets.
func (c chunk) expand(docs []Document, d Document, value any, offsets []int) ([]Document, error) {
	var ok bool
	if d.content, ok = value.(map[string]any); !ok {
		return nil, &SyntaxError{Document: d.Number, Err: c.explain(errNotObject)}
	}
	items, isList := listItems(d.content)
	if !isList {
		d.pasted = c.findPasted(d.content, offsets)
		return append(docs, identify(d)), nil
	}
	for i, item := range items {
		path := strings.TrimPrefix(fmt.Sprintf("%s.items[%d]", d.Item, i), ".")
		if _, ok := item.(map[string]any); !ok {
			return nil, &SyntaxError{Document: d.Number, Err: fmt.Errorf("%s is not an object", path)}
		}
		raw, err := json.Marshal(item)
		if err != nil {
			return nil, &SyntaxError{Document: d.Number, Err: err}
		}
		if docs, err = c.expand(docs, Document{Number: d.Number, Item: path, Raw: raw}, item, offsets); err != nil {
			return nil, err
		}
	}
	return docs, nil
}

// listItems returns the items of a v1 List, or of a typed list such as HTTPRouteList. The items of a
// typed list may omit their type, and then get that of the list.
func listItems(fields map[string]any) ([]any, bool) {
	kind, _ := fields["kind"].(string)
	element, isList := strings.CutSuffix(kind, "List")
	if !isList {
		return nil, false
	}
	apiVersion, _ := fields["apiVersion"].(string)
	items, ok := fields["items"].([]any)
	objects := 0
	for _, item := range items {
		if o, is := item.(map[string]any); is {
			objects++
			if element != "" && o["apiVersion"] == nil && o["kind"] == nil {
				o["apiVersion"], o["kind"] = apiVersion, element
			}
		}
	}
	if _, known := lookup(groupOf(apiVersion), element); element != "" && !known { // it may be a kind of its own, such as AllowList
		return items, objects > 0 && objects == len(items)
	}
	return items, ok || fields["items"] == nil
}

type chunk struct {
	text []byte
	line int // number of preceding lines in the file
}

// split divides data at YAML document markers. It skips directives such as %YAML.
func split(data []byte) []chunk {
	var out []chunk
	start, startLine, line := 0, 0, 0
	cut := func(end int) {
		if text := data[start:end]; len(bytes.TrimSpace(text)) > 0 && text[0] != '%' {
			out = append(out, chunk{text: text, line: startLine})
		}
	}
	for at := 0; at < len(data); line++ {
		next := len(data)
		if i := bytes.IndexByte(data[at:], '\n'); i >= 0 {
			next = at + i + 1
		}
		if marker := data[at:next]; isMarker(marker, "---") || isMarker(marker, "...") {
			cut(at)
			start, startLine = at+len("---"), line // the document may start on the marker's line
		}
		at = next
	}
	cut(len(data))
	return out
}

func isMarker(line []byte, marker string) bool {
	rest, ok := bytes.CutPrefix(line, []byte(marker))
	return ok && (len(rest) == 0 || bytes.IndexByte([]byte(" \t\r\n"), rest[0]) >= 0)
}

// shiftLines converts line numbers in a YAML error from document-relative to file-relative.
func shiftLines(err error, by int) error {
	text := regexp.MustCompile(`\bline \d+`).ReplaceAllStringFunc(err.Error(), func(s string) string {
		n, convErr := strconv.Atoi(strings.TrimPrefix(s, "line "))
		if convErr != nil {
			return s
		}
		return "line " + strconv.Itoa(n+by)
	})
	for _, noise := range []string{"error converting YAML to JSON: ", "yaml: ", "unmarshal errors:\n  "} {
		text = strings.TrimPrefix(text, noise)
	}
	return errors.New(strings.ReplaceAll(text, "\n  ", "; "))
}
