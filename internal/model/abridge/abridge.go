// Package abridge shortens lists and text for messages, and marks what it leaves out.
package abridge

import (
	"fmt"
	"strings"
)

// Names joins the first names and counts the rest, as in "a, b and 3 more".
func Names(names []string, most int) string {
	if more := len(names) - most; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), more)
	}
	return strings.Join(names, ", ")
}

// List returns the first items, followed by one that counts the rest, such as "3 more". It does not modify items.
func List(items []string, most int) []string {
	if more := len(items) - most; more > 0 {
		return append(items[:most:most], fmt.Sprintf("%d more", more))
	}
	return items
}

// Text cuts text that exceeds limit bytes, without splitting a character, and then appends "…".
func Text(text string, limit int) string {
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "…"
	}
	return text
}
