package bundle

import (
	"encoding/json"
	"slices"
	"strings"
)

// content is a masked part. It consists of lines or list elements, so that it stays valid when it is shortened.
type content struct {
	start, separator, end string
	items                 []string
	newestLast            bool // shortening keeps the last items
}

func lineContent(text string) content { return content{items: slices.Collect(strings.Lines(text))} }

func jsonContent(tree any) content {
	list, _ := tree.([]any)
	if len(list) == 0 {
		return content{items: []string{encode(tree, "", "  ")}, end: "\n"}
	}
	c := content{start: "[\n  ", separator: ",\n  ", end: "\n]\n"}
	for _, item := range list {
		c.items = append(c.items, encode(item, "  ", "  "))
	}
	return c
}

// encode returns the JSON of a decoded tree or of an Index, for which encoding cannot fail.
func encode(v any, prefix, indent string) string {
	var b strings.Builder
	out := json.NewEncoder(&b)
	out.SetEscapeHTML(false)
	out.SetIndent(prefix, indent)
	_ = out.Encode(v)
	return strings.TrimSuffix(b.String(), "\n")
}

func (c content) String() string { return c.start + strings.Join(c.items, c.separator) + c.end }

// size is an upper bound for the length of String.
func (c content) size() int {
	n := len(c.start) + len(c.end)
	for _, item := range c.items {
		n += len(item) + len(c.separator)
	}
	return n
}

// shorten drops items until the size is at most limit.
func (c content) shorten(limit int) content {
	for size := c.size(); size > limit && len(c.items) > 0; {
		var dropped string
		if last := len(c.items) - 1; c.newestLast {
			dropped, c.items = c.items[0], c.items[1:]
		} else {
			dropped, c.items = c.items[last], c.items[:last]
		}
		size -= len(dropped) + len(c.separator)
	}
	return c
}
