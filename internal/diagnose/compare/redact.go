package compare

import (
	"regexp"

	"aether.io/aether/internal/diagnose/escape"
	"aether.io/aether/internal/model/abridge"
)

// maxTextBytes leaves room for a long Content-Security-Policy.
const maxTextBytes = 2000

var (
	userInfo       = regexp.MustCompile(`//[^/?#\s]*@`)
	query          = regexp.MustCompile(`[?#]\S+`)
	parameterName  = regexp.MustCompile(`^[\w.-]{1,21}$`) // 128 bits need 22 characters in base64
	queryParameter = regexp.MustCompile(`([?#&](?:[\w.-]{1,21}=)?)[^&#]+`)
	sessionInPath  = regexp.MustCompile(`(?i)(;\w*sess\w*=)[^/?;\s]*`)
)

// redact hides the parts of URLs in a text that commonly carry credentials.
func redact(text string) string {
	text = userInfo.ReplaceAllString(text, "//*@")
	text = sessionInPath.ReplaceAllString(text, "${1}*")
	text = query.ReplaceAllStringFunc(text, func(q string) string { return queryParameter.ReplaceAllString(q, "${1}*") })
	return printable(text)
}

// printable escapes the control characters of a text, and shortens it. JSON encoding escapes only some of them.
func printable(text string) string { return abridge.Text(escape.Text(text), maxTextBytes) }
