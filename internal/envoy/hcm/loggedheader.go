package hcm

import (
	"regexp"
	"strings"
)

// LoggedHeaders names the headers that access logs include, in lower case.
type LoggedHeaders struct{ Request, Response []string }

// addHeaders adds headers to the file log and to log records. Spans do not get them.
func (t *telemetry) addHeaders(h LoggedHeaders) {
	t.headers = map[string]string{}
	add := func(direction, name, value string) {
		format := celFormat(withoutCredentials(name, value))
		t.fields[direction+"_header_"+strings.ReplaceAll(name, "-", "_")] = format
		t.headers["http."+direction+".header."+name] = format
	}
	for _, name := range h.Request {
		stored := name
		if name == "host" {
			stored = ":authority"
		}
		add("request", name, requestHeader(stored))
	}
	for _, name := range h.Response {
		add("response", name, responseHeader(name))
	}
}

// urlHeader matches the names of headers that hold a URL.
var urlHeader = regexp.MustCompile(`(?:^|-)(?:location|referer|link|refresh|redirect|ur[il]|path)$`)

// credential matches a JSON Web Token, a Basic or Bearer credential, and a URL with user information.
const credential = `(?:e[wy][\w-]{8,}\.e[wy][\w-]*\.|\b[Bb](?:earer|asic) +[!-<>-~]+=*(?:$|,)|://[!-.0->A-~]*@)` //nolint:gosec // only a pattern

// withoutCredentials removes the query and fragment from a header's value, and hides the value if the rest has
// the form of a credential. The form decides because a policy, which can read tokens from any header, must not
// change a listener.
func withoutCredentials(name, value string) string {
	const redacted, beforeQuery = "'[redacted]'", `^[\t -"$->@-~]*`
	query := `[?#]\C*=`
	if urlHeader.MatchString(name) {
		query = `[?#]`
	}
	return choose(matches(value, query),
		choose(matches(value, beforeQuery+credential), redacted, extract(value, beforeQuery, `\0`)),
		choose(matches(value, credential), redacted, value))
}
