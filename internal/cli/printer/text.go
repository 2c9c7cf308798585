package printer

import (
	"strconv"
	"strings"
	"unicode"
)

// OneLine escapes line breaks and terminal control characters in s. Object names and error messages
// come from untrusted manifests.
func OneLine(s string) string {
	safe := func(r rune) bool { return unicode.IsPrint(r) && r != unicode.ReplacementChar }
	if strings.IndexFunc(s, func(r rune) bool { return !safe(r) }) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if safe(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// MaxListed limits the number of names listed in one message.
const MaxListed = 10
