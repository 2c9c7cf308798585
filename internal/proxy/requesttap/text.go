package requesttap

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The lengths, in bytes, after which a text is cut.
const (
	maxMethod    = 32
	maxAuthority = 260
	maxPath      = 512
	maxReason    = 200
)

// publicAuthority removes the user name and password.
func publicAuthority(authority string) string {
	return printable(authority[strings.LastIndexByte(authority, '@')+1:], maxAuthority)
}

// publicPath removes the query, the fragment and the parameters of each segment, such as ";jsessionid=". A target
// that is not a path may have credentials anywhere, so it becomes empty.
func publicPath(path string) string {
	if end := strings.IndexAny(path, "?#"); end >= 0 {
		path = path[:end]
	}
	path, _, _ = strings.Cut(path, "/^") // the script of an Ingress rewrite moves the query behind this mark
	if !strings.HasPrefix(path, "/") && path != "*" {
		return ""
	}
	var b strings.Builder
	for rest := path; rest != "" && b.Len() <= maxPath; {
		before, after, _ := strings.Cut(rest, ";")
		b.WriteString(before)
		if rest = ""; strings.Contains(after, "/") {
			rest = after[strings.IndexByte(after, '/'):]
		}
	}
	return printable(b.String(), maxPath)
}

// printable percent-encodes invalid UTF-8 and the characters that a terminal or a browser would not show as text. It
// ends the result with "…" if the text continues after limit bytes.
func printable(text string, limit int) string {
	var b strings.Builder
	for text != "" {
		if b.Len() >= limit {
			return b.String() + "…"
		}
		r, size := utf8.DecodeRuneInString(text)
		if r != utf8.RuneError && unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			for i := range size {
				fmt.Fprintf(&b, "%%%02X", text[i])
			}
		}
		text = text[size:]
	}
	return b.String()
}

// reason explains Envoy's response flags and response code details. It is empty for a backend's response without flags.
func reason(flags, details string) string {
	var words []string
	if flags != "" {
		for flag := range strings.SplitSeq(flags, ",") {
			words = append(words, cmp.Or(flagMeanings[flag], flag))
		}
	}
	text := strings.Join(words, ", ")
	switch {
	case details == "via_upstream" || details == "" || strings.ReplaceAll(details, "_", " ") == text:
	case text != "":
		text += " (" + details + ")"
	case details == "direct_response":
		text = "answered by the proxy"
	default:
		text = details
	}
	return printable(text, maxReason)
}

var flagMeanings = map[string]string{
	"UH":   "no healthy upstream",
	"UF":   "cannot connect to the endpoint",
	"UC":   "the endpoint closed the connection",
	"UR":   "the endpoint reset the request",
	"UPE":  "the endpoint sent an invalid response",
	"UT":   "timed out",
	"SI":   "idle for too long",
	"UO":   "a limit on connections or requests is reached",
	"URX":  "no retries left",
	"NC":   "the backend is missing",
	"NR":   "no route",
	"DC":   "the client closed the connection",
	"DR":   "the client reset the request",
	"DPE":  "the client sent an invalid request",
	"RL":   "rate limited",
	"UAEX": "denied by authentication",
	"OM":   "the proxy is overloaded",
}
