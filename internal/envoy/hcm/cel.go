package hcm

import (
	"fmt"
	"regexp"
)

// The functions in this file build CEL expressions for format strings. An expression that fails, for example on
// a missing header, yields no value. Envoy limits their regexes to an RE2 program size of 100. Use \C for "any
// byte", because "." does not match invalid UTF-8, which clients can send.

// unchanged is the result with which a header mutation leaves its header alone.
const unchanged = "''"

func celFormat(expression string) string { return "%CEL(" + expression + ")%" }

// requestHeader yields all values of a header, joined by commas.
func requestHeader(name string) string { return "request.headers['" + name + "']" }

func responseHeader(name string) string { return "response.headers['" + name + "']" }

func choose(condition, then, otherwise string) string {
	return "(" + condition + " ? " + then + " : " + otherwise + ")"
}

func matches(value, pattern string) string { return value + ".matches(r'" + pattern + "')" }

// extract yields the rewritten first match. Unlike matches, it compiles the pattern on each evaluation.
func extract(value, pattern, rewrite string) string {
	return "re.extract(" + value + ", r'" + pattern + "', r'" + rewrite + "')"
}

var plainHeaderName = regexp.MustCompile(`^[a-z0-9][-a-z0-9]{0,63}$`)

// checkHeaderNames returns an error unless the names are safe in expressions, format strings and regexes.
func checkHeaderNames(field string, names ...string) error {
	for _, name := range names {
		if !plainHeaderName.MatchString(name) {
			return fmt.Errorf("GatewayParameters %s: %q must consist of up to 64 letters, digits and hyphens", field, name)
		}
	}
	return nil
}
