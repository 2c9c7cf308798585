package route

import (
	"regexp"
	"strconv"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/wire"
)

// NormalPath normalizes a path the way Envoy does before routing. It decodes unnecessary
// percent-escapes and resolves dot segments, including those with parameters ("..;x"). A match on a
// path that is not normalized would never succeed. Remaining escapes are converted to upper case,
// whereas Envoy preserves their case in requests.
func NormalPath(path string) string {
	if !strings.HasPrefix(path, "/") {
		return path
	}
	return resolveDots(withoutDotParameters(unescape(path, strings.ToUpper)))
}

// RequestPath returns the path that Envoy routes and forwards for a request's path, which starts with a
// slash and has no query. The path must consist of visible ASCII characters and well-formed escapes.
func RequestPath(path string) string {
	unsafe := strings.NewReplacer(`\`, "/", `"`, "%22", "<", "%3C", ">", "%3E", "^", "%5E", "`", "%60", "{", "%7B", "|", "%7C", "}", "%7D")
	// Envoy removes the parameters first, so "%2e%2e;x" reaches the backend as "..;x".
	return resolveDots(unescape(unsafe.Replace(withoutDotParameters(path)), func(escape string) string { return escape }))
}

var dotParameters = regexp.MustCompile(`(/\.\.?);[^/]*`)

// withoutDotParameters turns the segments ".;x" and "..;x" into dot segments.
func withoutDotParameters(path string) string { return dotParameters.ReplaceAllString(path, "$1") }

// resolveDots removes the dot segments of an absolute path.
func resolveDots(path string) string {
	var out []string
	list := strings.Split(path, "/")[1:]
	for i, segment := range list {
		switch segment {
		case ".":
		case "..":
			out = out[:max(len(out)-1, 0)]
		default:
			out = append(out, segment)
			continue
		}
		if i == len(list)-1 {
			out = append(out, "") // a final dot segment leaves a trailing slash
		}
	}
	return "/" + strings.Join(out, "/")
}

// unescape decodes escaped unreserved characters (RFC 3986, 2.3) and passes all other escapes through
// convert.
func unescape(path string, convert func(string) string) string {
	var b strings.Builder
	for i := 0; i < len(path); i++ {
		c, escaped := escapeAt(path[i:])
		switch {
		case !escaped:
			b.WriteByte(path[i])
			continue
		case unreserved(c):
			b.WriteByte(c)
		default:
			b.WriteString(convert(path[i : i+3]))
		}
		i += 2
	}
	return b.String()
}

func unreserved(c byte) bool {
	return strings.IndexByte("-._~", c) >= 0 || '0' <= c && c <= '9' || 'A' <= c && c <= 'Z' || 'a' <= c && c <= 'z'
}

// escapeAt decodes the percent-escape at the start of s, if there is one.
func escapeAt(s string) (c byte, is bool) {
	if len(s) < 3 || s[0] != '%' {
		return 0, false
	}
	n, err := strconv.ParseUint(s[1:3], 16, 8)
	return byte(n), err == nil
}

// eitherCase returns a regex that matches path with its percent-escapes in either case (RFC 3986,
// 6.2.2.1). needed reports whether any escape contains a letter.
func eitherCase(path string) (expression string, needed bool) {
	if !strings.Contains(path, "%") {
		return regexp.QuoteMeta(path), false
	}
	var b strings.Builder
	for i := 0; i < len(path); i++ {
		if _, is := escapeAt(path[i:]); !is {
			b.WriteString(regexp.QuoteMeta(path[i : i+1]))
			continue
		}
		digits := path[i+1 : i+3]
		needed = needed || strings.Trim(digits, "0123456789") != ""
		b.WriteString("%(?i:" + digits + ")")
		i += 2
	}
	return b.String(), needed
}

func (p PathMatch) encode(m *routev3.RouteMatch) {
	if p.Decoded {
		pattern, _ := p.decodedPattern() // check reports the error
		if p = (PathMatch{}); pattern != "" {
			p = PathMatch{Kind: PathRegex, Value: pattern}
		}
	}
	path := p.Value
	if p.Kind == PathPrefix {
		path = strings.TrimRight(path, "/")
	}
	expression, needed := eitherCase(path)
	switch {
	case p.Kind == PathRegex:
		m.PathSpecifier = &routev3.RouteMatch_SafeRegex{SafeRegex: wire.Regex(p.Value)}
	case p.Kind == PathExact && needed:
		m.PathSpecifier = &routev3.RouteMatch_SafeRegex{SafeRegex: wire.Regex(expression)}
	case p.Kind == PathExact:
		m.PathSpecifier = &routev3.RouteMatch_Path{Path: path}
	case path == "":
		m.PathSpecifier = &routev3.RouteMatch_Prefix{Prefix: "/"}
	case needed:
		m.PathSpecifier = &routev3.RouteMatch_SafeRegex{SafeRegex: wire.Regex(expression + "(/.*)?")}
	default:
		m.PathSpecifier = &routev3.RouteMatch_PathSeparatedPrefix{PathSeparatedPrefix: path}
	}
}
