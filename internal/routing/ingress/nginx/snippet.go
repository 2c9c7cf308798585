package nginx

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	crossplane "github.com/nginxinc/nginx-go-crossplane"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/report"
)

// maxSnippet limits a snippet, in bytes.
const maxSnippet = 64 << 10

// parseSnippet parses the directives of a server or a location, and checks their contexts and numbers of arguments.
// It reads no file.
func parseSnippet(text string, ofServer bool, extra ...crossplane.MatchFunc) (crossplane.Directives, error) {
	if text == "" {
		return nil, nil
	}
	if len(text) > maxSnippet {
		return nil, fmt.Errorf("the snippet has %d bytes, but the limit is %d", len(text), maxSnippet)
	}
	contexts := []string{"http", "server", "location /"}
	if ofServer {
		contexts = contexts[:2]
	}
	file := strings.Join(contexts, " { ") + " { " + text + "\n" + strings.Repeat("} ", len(contexts))
	payload, err := crossplane.Parse("snippet", &crossplane.ParseOptions{
		SingleFile: true, DirectiveSources: append([]crossplane.MatchFunc{crossplane.MatchOssLatest, crossplane.MatchHeadersMoreLatest}, extra...),
		Open: func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(file)), nil },
	})
	if err == nil && len(payload.Errors) > 0 {
		err = payload.Errors[0].Error
	}
	if bad, is := errors.AsType[*crossplane.ParseError](err); is && bad.Line != nil {
		return nil, fmt.Errorf("line %d: %s", min(*bad.Line, strings.Count(text, "\n")+1), bad.What)
	} else if err != nil {
		return nil, err
	}
	list := payload.Config[0].Parsed
	for range contexts {
		if len(list) != 1 {
			return nil, errors.New("the snippet closes a block that it has not opened")
		}
		list = list[0].Block
	}
	return list, nil
}

// snippetReader converts the directives of one snippet.
type snippetReader struct {
	*reader
	at      string // the snippet's field
	ofClass bool
}

// context is the kind of block that holds a directive.
type context uint8

const (
	inServer context = iota
	inIngressLocation
	inSnippetLocation
)

// snippet reads an annotation. It returns nil if the text is empty.
func (r *reader) snippet(name, text string, ofServer bool) *block {
	return snippetReader{reader: r, at: r.field(name)}.read(text, ofServer)
}

func (r snippetReader) read(text string, ofServer bool) *block {
	if text == "" {
		return nil
	}
	in, onError := inIngressLocation, closesIngress
	if ofServer {
		in, onError = inServer, closesHost
	}
	b := &block{unsupported: true}
	list, err := r.parse(text, ofServer)
	if err != nil {
		r.reject(0, onError, err)
	} else {
		b = r.block(list, in, onError)
	}
	b.text = text
	return b
}

func (r snippetReader) parse(text string, ofServer bool) (crossplane.Directives, error) {
	if r.ofClass {
		return r.parseCommon(text)
	}
	return parseSnippet(text, ofServer)
}

func (r snippetReader) note(reason string, line int, format string, args ...any) {
	r.in.findings = append(r.in.findings, remark{Problem: finding(reason, r.at, line, format, args...)})
}

// reject records a part of the snippet that cannot be used.
func (r snippetReader) reject(line int, e effect, err error) {
	r.in.findings = append(r.in.findings, remark{finding(report.ReasonUnsupportedSetting, r.at, line, "%v", err), e})
}

func finding(reason, field string, line int, format string, args ...any) condition.Problem {
	p := condition.Problemf(reason, format, args...).At("%s", field)
	if line > 0 {
		p.Message = fmt.Sprintf("line %d: %s", line, p.Message)
	}
	return p
}

// unescape resolves the escapes that the parser leaves in an argument.
var unescape = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\'`, `'`, `\t`, "\t", `\r`, "\r", `\n`, "\n")

// block converts directives. onError is the effect of an unusable one.
func (r snippetReader) block(list crossplane.Directives, in context, onError effect) *block {
	b := &block{}
	for _, d := range list {
		for i := range d.Args {
			d.Args[i] = unescape.Replace(d.Args[i])
		}
		if err := r.directive(b, d, in); err != nil {
			b.unsupported = true
			r.reject(d.Line, onError, fmt.Errorf("%s: %w", d.Directive, err))
		}
	}
	return b
}

func (r snippetReader) directive(b *block, d *crossplane.Directive, in context) (err error) {
	switch d.Directive {
	case "if", "return", "rewrite", "set", "break":
		return r.statement(b, d, in)
	case "add_header", "expires", "more_set_headers", "more_clear_headers", "proxy_hide_header", "grpc_hide_header":
		r.responseHeader(b, d)
	case "proxy_set_header", "grpc_set_header", "more_set_input_headers", "more_clear_input_headers":
		return r.requestHeader(b, d, in)
	case "allow", "deny":
		rule, err := parseAccess(d.Directive == "allow", d.Args[0])
		b.access = append(b.access, rule)
		return err
	case "auth_request_set":
		return b.readIdentity(d.Args, in)
	case "proxy_cookie_flags":
		r.cookieFlags(b, d)
	case "limit_except":
		return r.limitExcept(b, d)
	case "location":
		return r.location(b, d, in)
	case "internal":
		b.internal = true
	case "default_type":
		b.contentType = d.Args[0]
	case "proxy_request_buffering":
		b.readBuffering(d.Args)
	case "client_max_body_size":
		b.maxBody = new(uint64)
		*b.maxBody, err = parseSize(d.Args[0])
	case "proxy_read_timeout", "proxy_send_timeout", "grpc_read_timeout", "grpc_send_timeout":
		timeout, err := parseTime(d.Args[0])
		b.timeout = max(b.timeout, timeout)
		return err
	default:
		return r.other(d)
	}
	return err
}

var (
	harmless = regexp.MustCompile(`^(?:access_log|error_log|log_not_found|rewrite_log|server_tokens|chunked_transfer_encoding|sendfile|tcp_no\w+|` +
		`keepalive_\w+|send_timeout|client_(?:body|header)_(?:buffer_size|timeout)|large_client_header_buffers|http2_\w+|port_in_redirect|` +
		`(?:proxy|grpc)_(?:buffers?(?:_size)?|buffering|busy_buffers_size|max_temp_file_size|request_buffering|http_version|` +
		`headers_hash_\w+|socket_keepalive|pass_header|ssl_session_reuse|cache_bypass|no_cache)|` +
		`(?:fastcgi|uwsgi|scgi)_(?:\w+_timeout|\w*buffer\w*|\w*temp_file\w*|hide_header|intercept_errors))$`)
	// aboutFailures matches the directives that show only when a backend or a client fails.
	aboutFailures = regexp.MustCompile(`^(?:proxy|grpc)_(?:connect_timeout|next_upstream\w*|ignore_client_abort)$`)
	// offByDefault matches the directives whose value off changes nothing, unless it would lift a check.
	offByDefault = regexp.MustCompile(`^(?:auth_basic|auth_request|autoindex|modsecurity|(?:proxy|grpc)_ssl_verify)$`)
	cosmetic     = regexp.MustCompile(`^(?:subs?_filter\w*|gzip\w*|gunzip|brotli\w*|charset\w*|etag|if_modified_since|error_page|absolute_redirect|limit_rate\w*|` +
		`underscores_in_headers|ignore_invalid_headers|add_trailer|open(?:telemetry|tracing)\w*|ssl_(?:session|stapling|buffer)\w*|` +
		`proxy_(?:cache\w*|cookie_\w+|redirect|intercept_errors|ignore_headers|force_ranges|ssl_name|ssl_server_name))$`)
)

// isHarmless reports whether omitting a directive changes nothing that a client or a backend can rely on.
func isHarmless(directive string) bool { return harmless.MatchString(directive) }

// other handles a directive that is not implemented. Any that is not known to be safe could restrict access.
func (r snippetReader) other(d *crossplane.Directive) error {
	switch off := slices.Equal(d.Args, []string{"off"}); {
	case isHarmless(d.Directive), off && (cosmetic.MatchString(d.Directive) || offByDefault.MatchString(d.Directive)):
		r.note(report.ReasonSettingIgnored, d.Line, "%s has no effect", d.Directive)
	case cosmetic.MatchString(d.Directive), aboutFailures.MatchString(d.Directive):
		r.note(report.ReasonBehaviorDiffers, d.Line, "%s is not supported, and requests are served without it", d.Directive)
	default:
		return errors.New("the directive is not supported")
	}
	return nil
}

func (r snippetReader) limitExcept(b *block, d *crossplane.Directive) error {
	b.except = &limitExcept{}
	for _, method := range d.Args {
		if b.except.methods = append(b.except.methods, regexp.QuoteMeta(strings.ToUpper(method))); strings.EqualFold(method, "GET") {
			b.except.methods = append(b.except.methods, "HEAD")
		}
	}
	for _, inner := range d.Block {
		if inner.Directive != "allow" && inner.Directive != "deny" {
			return fmt.Errorf("it can have only allow and deny, but has %s", inner.Directive)
		}
		rule, err := parseAccess(inner.Directive == "allow", inner.Args[0])
		if err != nil {
			return err
		}
		b.except.access = append(b.except.access, rule)
	}
	return nil
}

var locationSyntax = regexp.MustCompile(`^(=|\^~|~\*|~|) ?(.+)$`)

func (r snippetReader) location(b *block, d *crossplane.Directive, in context) error {
	part := locationSyntax.FindStringSubmatch(strings.Join(d.Args, " "))
	switch {
	case len(part) == 0 || len(d.Args) == 2 && d.Args[0] != part[1]:
		return errors.New("the modifier must be =, ^~, ~ or ~*")
	case in == inSnippetLocation:
		return errors.New("it cannot be within another location of the snippet")
	case part[1] == "" && strings.HasPrefix(part[2], "@"): // only error_page and try_files can reach it
		r.note(report.ReasonBehaviorDiffers, d.Line, "the named location %s is not served", part[2])
		return nil
	}
	l := snippetLocation{modifier: part[1], text: part[2], block: r.block(d.Block, inSnippetLocation, effect("the requests for location "+part[0]+" answer 503"))}
	if strings.HasPrefix(l.modifier, "~") {
		var err error
		if l.pattern, err = convert(l.text, l.modifier == "~*"); err != nil {
			l.pattern, l.block = superset(l.text), &block{unsupported: true}
			r.note(report.ReasonUnsupportedSetting, d.Line, "location: %v, so the paths that match %s answer 503", err, l.pattern.regex)
		}
	}
	b.locations = append(b.locations, l)
	return nil
}

// statement converts a directive of the rewrite module.
func (r snippetReader) statement(b *block, d *crossplane.Directive, in context) (err error) {
	s := statement{field: r.at, line: d.Line}
	switch args := append(slices.Clip(d.Args), "", ""); d.Directive {
	case "break":
		s.kind = breaks
	case "set":
		s.kind, s.name, s.text = sets, variableName(args[0]), args[1]
		if isReserved(s.name) {
			err = fmt.Errorf("%s belongs to nginx or its controller", args[0])
		}
	case "rewrite":
		s.kind, s.text, s.flag = rewrites, args[1], args[2]
		if s.pattern, err = convert(args[0], false); !slices.Contains([]string{"", "last", "break", "redirect", "permanent"}, s.flag) {
			err = fmt.Errorf("the flag %q is unknown", s.flag)
		}
	case "return":
		s.kind, s.text = returns, args[1]
		if s.status, err = strconv.Atoi(args[0]); err != nil && isAbsolute(args[0]) {
			s.status, s.text, err = 302, args[0], nil
		} else if err != nil || s.status < 200 || s.status > 599 || s.status/100 == 3 && !isRedirect(s.status) {
			err = fmt.Errorf("the status %q is not supported", args[0])
		}
	default:
		s.body = r.block(d.Block, in, "the requests that meet its condition answer 503")
		if err = s.readTest(d.Args); err != nil && s.isOptional() {
			r.note(report.ReasonBehaviorDiffers, d.Line, "if: %v, so its block is skipped", err)
			return nil
		}
	}
	if err == nil {
		b.statements = append(b.statements, s)
	}
	return err
}

// readTest reads the condition of an if.
func (s *statement) readTest(args []string) (err error) {
	if len(args) != 1 && len(args) != 3 || !strings.HasPrefix(args[0], "$") {
		return errors.New("the condition must test a variable")
	}
	if s.name = variableName(args[0]); !testable(s.name) {
		return fmt.Errorf("a condition on %s is not supported", args[0])
	}
	if len(args) == 1 {
		return nil
	}
	s.text = args[2]
	switch s.op, s.negated = strings.CutPrefix(args[1], "!"); s.op {
	case "=":
	case "~", "~*":
		s.pattern, err = convert(s.text, s.op == "~*")
		s.op = "~"
	default:
		err = fmt.Errorf("the operator %q is unknown", args[1])
	}
	return err
}
