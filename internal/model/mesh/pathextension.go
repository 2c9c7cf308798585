package mesh

import (
	"regexp"
	"strings"
)

// fileName matches the part of a segment before the extension in an Allow rule. It has no byte that could end the
// path before the extension, as in /admin;.js.
const fileName = `[^/\\?%;]+`

var finalExtension = regexp.MustCompile(`\}\.[A-Za-z0-9]+$`)

// finalPrefix matches a last segment such as admin*.
var finalPrefix = regexp.MustCompile(`/\.?[-\w~][-\w~.:]*\*$`)

// extensionOf returns the extension of a segment such as {name}.js, with its dot, or "".
func extensionOf(segment string) string {
	_, extension, _ := strings.Cut(segment, "}")
	return extension
}

// withoutExtension returns a pattern that 0.3.0 knows, and that matches at least the same paths.
func (p PathPattern) withoutExtension() PathPattern {
	wider := finalPrefix.ReplaceAllString(string(p), "/*")
	return PathPattern(finalExtension.ReplaceAllString(wider, "}"))
}
