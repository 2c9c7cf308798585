package route

import (
	"errors"
	"regexp"
	"strings"

	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// origin is a parsed CORS origin. Its host may be "*" or start with "*.".
type origin struct {
	scheme, host, port string
	isDefaultPort      bool // the port is the scheme's default, which clients omit
}

// parseOrigin reads <scheme>://<host>[:<port>].
func parseOrigin(s string) (origin, error) {
	scheme, rest, found := strings.Cut(strings.ToLower(s), "://")
	defaultPort := map[string]string{"http": "80", "https": "443"}[scheme]
	if !found || defaultPort == "" {
		return origin{}, errors.New("must be http:// or https:// followed by a host")
	}
	host, port, hasPort := strings.Cut(rest, ":")
	if !hasPort {
		port = defaultPort
	}
	name := strings.TrimPrefix(host, "*.")
	switch {
	case port == "" || len(port) > 5 || strings.Trim(port, "0123456789") != "":
		return origin{}, errors.New("the colon must be followed by a port number")
	case host != wildcard && (name == "" || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-.") != ""):
		return origin{}, errors.New("host must contain only letters, digits, hyphens and dots, with an optional * as the first label")
	}
	return origin{scheme, host, port, port == defaultPort}, nil
}

// originMatchers returns case-insensitive Origin header matchers for an allowed origin. The scheme's
// default port is optional, and "*" matches one or more labels.
func originMatchers(s string) []*matcherv3.StringMatcher {
	if s == wildcard {
		return []*matcherv3.StringMatcher{wire.String(wildcard, false)} // Envoy treats "*" as all origins
	}
	o, err := parseOrigin(s)
	if err != nil { // already validated
		return nil
	}
	if strings.HasPrefix(o.host, wildcard) {
		return []*matcherv3.StringMatcher{wire.String(o.pattern(), true)}
	}
	exact := func(value string) *matcherv3.StringMatcher {
		m := wire.String(value, false)
		m.IgnoreCase = true
		return m
	}
	name := o.scheme + "://" + o.host
	list := []*matcherv3.StringMatcher{exact(name + ":" + o.port)}
	if o.isDefaultPort {
		list = append(list, exact(name))
	}
	return list
}

// labels is the regex for "*" in an origin. It allows only hostname characters, so a delimiter such as
// "/" cannot end the real host before the required suffix.
const labels = `[a-z0-9._-]+`

func (o origin) pattern() string {
	host := `(` + labels + `|\[[0-9a-f:.]+\])`
	if name, found := strings.CutPrefix(o.host, "*."); found {
		host = labels + `\.` + regexp.QuoteMeta(name)
	}
	port := ":" + o.port
	if o.isDefaultPort {
		port = "(" + port + ")?"
	}
	return "(?i)" + o.scheme + "://" + host + port
}
