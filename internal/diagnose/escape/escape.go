// Package escape makes text from manifests and servers safe to print on one line.
package escape

import (
	"strconv"
	"strings"
	"unicode"
)

// Text escapes the characters that could end a comment or control a terminal.
func Text(text string) string {
	var b strings.Builder
	for _, c := range text {
		if unicode.IsPrint(c) && c != unicode.ReplacementChar {
			b.WriteRune(c)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(c), "'"))
		}
	}
	return b.String()
}
