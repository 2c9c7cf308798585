package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
)

// value is a text whose variables are replaced as far as the configuration decides them.
type value []part

// part is a piece of a value.
type part struct {
	route.Part
	// A group of a pattern on the request's own path replaces Part.
	group   int
	pattern string
	// withQuery means that the request's query follows, with its "?".
	withQuery bool
}

func constant(text string) value {
	if text == "" {
		return nil
	}
	return value{{Part: route.Part{Text: text}}}
}

func fromHeader(name string) value {
	return value{{Part: route.Part{Kind: route.RequestHeader, Text: name}}}
}

func (p part) isText() bool { return p.Kind == route.Text && p.group == 0 && !p.withQuery }

func (p part) isHeader(name string) bool { return p.Kind == route.RequestHeader && p.Text == name }

// then concatenates values, and joins adjacent texts.
func (v value) then(o value) value {
	if len(v) > 0 && len(o) > 0 && v[len(v)-1].isText() && o[0].isText() {
		return slices.Concat(v[:len(v)-1], constant(v[len(v)-1].Text+o[0].Text), o[1:])
	}
	return slices.Concat(v, o)
}

// constant returns the text with which a value starts, and whether that is all of it.
func (v value) constant() (string, bool) {
	if len(v) == 0 || !v[0].isText() {
		return "", len(v) == 0
	}
	return v[0].Text, len(v) == 1
}

// cut splits a value at the first separator in its texts.
func (v value) cut(separator string) (before, after value, found bool) {
	for i, p := range v {
		if head, tail, has := strings.Cut(p.Text, separator); has && p.isText() {
			return v[:i].then(constant(head)), constant(tail).then(v[i+1:]), true
		}
	}
	return v, nil, false
}

// computable reports whether a header can have the value.
func (v value) computable() bool {
	return !slices.ContainsFunc(v, func(p part) bool { return p.group > 0 || p.withQuery })
}

func (v value) parts() []route.Part {
	list := make([]route.Part, len(v))
	for i, p := range v {
		list[i] = p.Part
	}
	return list
}

func (v value) mayBeEmpty() bool {
	return !slices.ContainsFunc(v, func(p part) bool {
		return p.Kind == route.Text || p.Kind == route.ClientAddress || p.Kind == route.PathOnly || strings.HasPrefix(p.Text, ":") ||
			p.isHeader(forwardedProto)
	})
}

func (v value) reads(header string) bool {
	return slices.ContainsFunc(v, func(p part) bool {
		return (p.Kind == route.RequestHeader || p.Kind == route.ResponseHeader) && p.Text == header
	})
}

// template converts a value into the template of a rewrite or redirect, and returns the pattern whose groups it has.
func (v value) template() (regex, template string, withQuery bool, err error) {
	var b strings.Builder
	for i, p := range v {
		switch {
		case withQuery, p.group > 0 && regex != "" && regex != p.pattern:
			return "", "", false, errors.New("the target must take its groups from one expression, and end with the query")
		case p.group > 0:
			regex = p.pattern
			b.WriteString("$" + strconv.Itoa(p.group))
		case p.Kind == route.PathOnly, p.isHeader(route.Target):
			b.WriteString("$0")
		case p.Kind == route.Text:
			b.WriteString(strings.ReplaceAll(escapeURL(v[i].Text), "$", "$$"))
		default:
			return "", "", false, errors.New("the target can have only groups, $uri, $request_uri and variables with a fixed value")
		}
		withQuery = p.withQuery || p.isHeader(route.Target)
	}
	if regex == "" {
		regex = ".*"
	}
	return regex, b.String(), withQuery, nil
}

// escapeURL escapes the characters that a URL cannot have.
func escapeURL(text string) string {
	var b strings.Builder
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c > '~' || strings.IndexByte("\"<>\\^`{|}", c) >= 0 {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

const forwardedProto = "x-forwarded-proto"

// variables holds the variables of nginx and ingress-nginx that can be read, besides those for headers.
var variables = map[string]func(*run, state) value{
	"host": (*run).hostValue, "server_name": (*run).hostValue,
	"http_host": reads(route.Authority), "best_http_host": reads(route.Authority),
	"request_uri": reads(route.Target), "request_method": reads(route.Method),
	"uri": uriValue, "document_uri": uriValue,
	"args": queryValue, "query_string": queryValue,
	"req_id": reads("x-request-id"), "request_id": reads("x-request-id"), "http_x_request_id": reads(hcm.OriginalRequestID),
	"proxy_add_x_forwarded_for": reads("x-forwarded-for"), "full_x_forwarded_for": reads("x-forwarded-for"),
	"http_x_forwarded_for": reads("x-original-forwarded-for"), "http_x_forwarded_host": reads("x-original-forwarded-host"),
	"pass_port": reads("x-forwarded-port"), "pass_access_scheme": (*run).clientScheme,
	"scheme": overTLS("https", "http"), "https": overTLS("on", ""), "server_port": overTLS("443", "80"),
	"remote_addr":  func(*run, state) value { return value{{Part: route.Part{Kind: route.ClientAddress}}} },
	"namespace":    func(_ *run, s state) value { return constant(s.at.ingress.object.Namespace) },
	"ingress_name": func(_ *run, s state) value { return constant(s.at.ingress.object.Name) },
	"service_name": func(_ *run, s state) value { return constant(s.at.backend.Service.Name) },
	"proxy_host":   upstreamName, "proxy_upstream_name": upstreamName,
	"service_port":      servicePort,
	"location_path":     func(_ *run, s state) value { return constant(cmp.Or(s.at.text, "/")) },
	"ssl_client_verify": ofCertificate(verifyHeader), "ssl_client_s_dn": ofCertificate(subjectHeader), "ssl_client_i_dn": ofCertificate("ssl-client-issuer-dn"),
}

func reads(header string) func(*run, state) value {
	return func(*run, state) value { return fromHeader(header) }
}

func overTLS(secure, plain string) func(*run, state) value {
	return func(x *run, _ state) value {
		if x.site.Secure {
			return constant(secure)
		}
		return constant(plain)
	}
}

// ofCertificate reads a header that only a connection with client certificate settings can be trusted to have.
func ofCertificate(header string) func(*run, state) value {
	return func(x *run, _ state) value {
		if x.server.clients == nil || !x.site.Secure {
			return nil
		}
		return fromHeader(header)
	}
}

func (x *run) hostValue(state) value {
	if hostname.IsWildcard(x.site.Host) {
		return fromHeader(route.Authority)
	}
	return constant(x.site.Host)
}

// clientScheme returns the scheme that the client has used.
func (x *run) clientScheme(state) value {
	switch {
	case x.site.Secure && !x.site.Forwarded, x.site.Offloaded:
		return constant("https")
	case x.site.Forwarded:
		return fromHeader(forwardedProto)
	}
	return constant("http")
}

func uriValue(_ *run, s state) value {
	if s.rewritten {
		return s.path
	}
	return value{{Part: route.Part{Kind: route.PathOnly}}}
}

func servicePort(_ *run, s state) value {
	if port := s.at.backend.Port; port != 0 {
		return constant(strconv.Itoa(int(port)))
	}
	return constant(s.at.backend.PortName)
}

// upstreamName returns the name that ingress-nginx gives to the backend of a location. It is empty outside those.
func upstreamName(x *run, s state) value {
	service := s.at.backend.Service
	switch {
	case !s.entered || s.at.kind == fromSnippet:
		return nil
	case s.at.backend.Field == "":
		return constant("upstream-default-backend")
	}
	return constant(service.Namespace + "-" + service.Name + "-").then(servicePort(x, s))
}

func queryValue(*run, state) value { return value{{Part: route.Part{Kind: route.QueryOnly}}} }

// foreign matches the other variables of nginx. Unlike those of a snippet, they are not empty until it sets them.
var foreign = regexp.MustCompile(`^(?:(?:arg|cookie|upstream|sent|ssl|geoip2?|proxy|request|remote|realip|server|time|content|connection|limit|` +
	`binary|body|bytes|document|nginx|pass|service|location)_\w+|request|status|is_args|hostname|msec|pid|invalid_referer)$`)

// variableName converts $Name or ${Name} to name.
func variableName(text string) string { return strings.ToLower(strings.Trim(text, "${}")) }

// isReserved reports whether a snippet must not set a variable.
func isReserved(name string) bool {
	_, builtIn := variables[name]
	return builtIn || strings.HasPrefix(name, "http_") || strings.HasPrefix(name, "proxy_")
}

// testable reports whether a condition can test a variable.
func testable(name string) bool {
	_, known := variables[name]
	p, ofRequest := requestPart(name)
	return known || ofRequest && p.Kind != route.Property || !foreign.MatchString(name)
}

var variableSyntax = regexp.MustCompile(`\$is_args\$(?:args|query_string)\b|\$(?:([1-9])|(\w+)|\{(\w+)\})`)

// resolve replaces the variables in a text.
func (x *run) resolve(s state, text string) (v value, err error) {
	end := 0
	for _, at := range variableSyntax.FindAllStringSubmatchIndex(text, -1) {
		v, end = v.then(constant(text[end:at[0]])), at[1]
		next := value{{withQuery: true}}
		if name := strings.Trim(text[at[0]:at[1]], "${}"); !strings.Contains(name, "$") {
			if next, err = x.variable(s, name); err != nil {
				return nil, err
			}
		} else if last := len(v) - 1; last >= 0 && v[last].Kind == route.PathOnly {
			v, next = v[:last], fromHeader(route.Target)
		}
		v = v.then(next)
	}
	return v.then(constant(text[end:])), nil
}

func (x *run) variable(s state, name string) (value, error) {
	if n, err := strconv.Atoi(name); err == nil {
		return s.groups.value(n)
	}
	name = strings.ToLower(name)
	if v, isSet := s.variables[name]; isSet {
		return v, nil
	}
	if read, known := variables[name]; known {
		return read(x, s), nil
	}
	if header, is := strings.CutPrefix(name, "http_"); is {
		return fromHeader(headerName(header)), nil
	}
	for _, prefix := range []string{"upstream_http_", "sent_http_"} {
		if header, is := strings.CutPrefix(name, prefix); is {
			return value{{Part: route.Part{Kind: route.ResponseHeader, Text: headerName(header)}}}, nil
		}
	}
	if p, known := requestPart(name); known {
		v := value{{Part: p}}
		return v, s.checkQuery(v)
	}
	if x.defines(s, name) {
		return nil, nil
	}
	return nil, fmt.Errorf("the variable $%s is not supported", name)
}

// defines reports whether a snippet sets a variable anywhere.
func (x *run) defines(s state, name string) bool {
	var within func(*block) bool
	within = func(b *block) bool {
		return b != nil && slices.ContainsFunc(b.statements, func(st statement) bool { return st.kind == sets && st.name == name || within(st.body) })
	}
	return within(x.server.snippet) || within(s.at.directives())
}

// groups holds the groups of the last regular expression that matched.
type groups struct {
	values []value // from $1
	// unknown means that the expression matched a text that no rewrite can take groups from.
	unknown bool
}

func (g groups) value(n int) (value, error) {
	switch {
	case n < 1 || n > len(g.values):
		return nil, nil
	case g.unknown:
		return nil, fmt.Errorf("$%d comes from an expression on a header, on the query or on a rewritten path", n)
	}
	return g.values[n-1], nil
}
