// Package simpleyaml decodes the subset of YAML that typical manifests use, faster than the YAML library
// does (ADR 0035).
//
// The subset has block mappings, block sequences, comments, and flow collections and scalars that fit on
// one line, all in printable ASCII. The package may decline a valid document, but it must never return a
// different value than the library. The caller then falls back to the library, which also produces all
// error messages.
package simpleyaml

import (
	"bytes"
	"slices"
)

const (
	maxDepth = 64  // nested collections
	maxKey   = 512 // bytes; the library rejects keys of more than 1,024 characters
)

// Decode returns the mapping in a document, with the types that an API server decodes JSON to. It returns
// false if the document is invalid or outside the subset.
func Decode(text []byte) (map[string]any, bool) {
	if slices.ContainsFunc(text, func(c byte) bool { return c != '\n' && (c < ' ' || c > '~') }) {
		return nil, false
	}
	p := parser{text: text}
	if p.skipBlankLines(); p.indent < 0 {
		return nil, false
	}
	fields, ok := p.blockMapping(0)
	return fields, ok && p.indent < 0
}

// parser is a position in a document. The methods that parse a block end at the content of a later line.
type parser struct {
	text   []byte
	at     int // offset of the next byte
	indent int // column of the current key or list marker; -1 at the end of the text
}

// peek returns the byte at an offset from the position. The end of the text counts as a line break.
func (p *parser) peek(offset int) byte {
	if p.at+offset >= len(p.text) {
		return '\n'
	}
	return p.text[p.at+offset]
}

// atIndicator reports whether c is next and is followed by a space or a line break.
func (p *parser) atIndicator(c byte) bool {
	return p.peek(0) == c && (p.peek(1) == ' ' || p.peek(1) == '\n')
}

// skipSpaces returns the number of spaces that it skipped.
func (p *parser) skipSpaces() int {
	start := p.at
	for p.peek(0) == ' ' {
		p.at++
	}
	return p.at - start
}

// skipBlankLines moves from the start of a line, or from a comment, to the next content.
func (p *parser) skipBlankLines() {
	for {
		if p.indent = p.skipSpaces(); p.peek(0) != '\n' && p.peek(0) != '#' {
			return
		}
		end := bytes.IndexByte(p.text[p.at:], '\n')
		if end < 0 {
			p.at, p.indent = len(p.text), -1
			return
		}
		p.at += end + 1
	}
}

// endLine moves to the next line with content. It returns false if the current line has more content.
func (p *parser) endLine() bool {
	if spaces := p.skipSpaces(); p.peek(0) != '\n' && (p.peek(0) != '#' || spaces == 0) {
		return false
	}
	p.skipBlankLines()
	return true
}

func (p *parser) blockMapping(depth int) (map[string]any, bool) {
	fields, indent := map[string]any{}, p.indent
	for p.indent == indent {
		name, ok := p.key(fields, false)
		if !ok || depth > maxDepth {
			return nil, false
		}
		var value any
		switch {
		case !p.endLine():
			value, ok = p.inline(depth+1, false)
			ok = ok && p.endLine()
		case p.indent >= indent && p.atIndicator('-'):
			value, ok = p.blockSequence(depth + 1)
		case p.indent > indent:
			value, ok = p.blockMapping(depth + 1)
		}
		if !ok {
			return nil, false
		}
		fields[name] = value
	}
	return fields, p.indent < indent // a deeper line would continue a scalar, or be an error
}

func (p *parser) blockSequence(depth int) ([]any, bool) {
	var items []any
	indent := p.indent
	for p.indent == indent && p.atIndicator('-') {
		p.at++
		p.indent += 1 + p.skipSpaces()
		start := p.at
		item, ok := p.inline(depth+1, false)
		if ok && p.atIndicator(':') { // the item is a mapping, and that was its first key
			p.at = start
			item, ok = p.blockMapping(depth + 1)
		} else {
			ok = ok && p.endLine()
		}
		if !ok {
			return nil, false
		}
		items = append(items, item)
	}
	return items, p.indent <= indent
}

// key parses a string and its colon. It declines the merge key and a key that fields already has.
func (p *parser) key(fields map[string]any, inFlow bool) (string, bool) {
	text, quoted := p.scalar(inFlow)
	name := string(text)
	_, duplicate := fields[name]
	if duplicate || name == "" || name == "<<" || len(name) > maxKey || !quoted && !isString(name) || !p.atIndicator(':') {
		return "", false
	}
	p.at++
	return name, true
}

// inline parses a scalar or a flow collection that ends on the current line.
func (p *parser) inline(depth int, inFlow bool) (any, bool) {
	if depth > maxDepth {
		return nil, false
	}
	switch p.peek(0) {
	case '[':
		items := []any{}
		ok := p.flow(']', func() bool {
			item, ok := p.inline(depth+1, true)
			items = append(items, item)
			return ok
		})
		return items, ok
	case '{':
		fields := map[string]any{}
		ok := p.flow('}', func() bool {
			name, ok := p.key(fields, true)
			if ok {
				p.skipSpaces()
				fields[name], ok = p.inline(depth+1, true)
			}
			return ok
		})
		return fields, ok
	}
	text, quoted := p.scalar(inFlow)
	if quoted {
		return string(text), true
	}
	return resolve(string(text))
}

// flow parses the brackets and commas of a flow collection, and calls entry to parse each entry.
func (p *parser) flow(closing byte, entry func() bool) bool {
	p.at++
	if p.skipSpaces(); p.peek(0) == closing {
		p.at++
		return true
	}
	for entry() {
		p.skipSpaces()
		separator := p.peek(0)
		if separator != ',' && separator != closing {
			return false
		}
		if p.at++; separator == closing {
			return true
		}
		p.skipSpaces()
	}
	return false
}
