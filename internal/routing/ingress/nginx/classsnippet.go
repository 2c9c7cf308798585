package nginx

import (
	"fmt"
	"slices"
	"strings"

	crossplane "github.com/nginxinc/nginx-go-crossplane"

	"aether.io/aether/internal/routing/report"
)

// commonSnippet reads the class's snippet. Its findings belong to the field that selects the class.
func (r *reader) commonSnippet() *block {
	first := len(r.in.findings)
	p := snippetReader{reader: r, at: "spec.ingressClassName", ofClass: true}
	b := p.read(r.in.class.Spec.CommonSnippet, false)
	r.in.denials = leadingDenials(b)
	if b != nil && len(b.statements) > 0 && b.statements[0].kind == returns && b.statements[0].status == 503 { // see [ReadConfigMap]
		p.note(report.ReasonUnsupportedSetting, b.statements[0].line, "return 503 closes all paths; aetherctl migrate adds it for a restriction that it cannot convert")
	}
	for i := range r.in.findings[first:] {
		f := &r.in.findings[first+i]
		f.Message = fmt.Sprintf("commonSnippet of IngressParameters %s: %s", r.in.class.Parameters, f.Message)
	}
	return b
}

// enclosing holds the blocks http and server of a class's snippet. Either may be nil.
type enclosing struct{ http, server *block }

func isEnclosing(directive string) bool { return directive == "http" || directive == "server" }

// matchEnclosing lets the parser accept the enclosing blocks in a location. They have the syntax of the block types.
func matchEnclosing(directive string) ([]uint, bool) {
	if !isEnclosing(directive) {
		return nil, false
	}
	return crossplane.MatchOssLatest("types")
}

// inheritedDirectives lists the directives that an enclosing block can have.
var inheritedDirectives = strings.Fields(`add_header default_type expires grpc_hide_header more_clear_headers more_set_headers
	proxy_cookie_flags proxy_hide_header`)

// parseCommon parses a class's snippet. It stores the enclosing blocks, and returns the directives for locations.
func (r snippetReader) parseCommon(text string) (rest crossplane.Directives, err error) {
	list, err := parseSnippet(text, false, matchEnclosing)
	if err != nil {
		return nil, err
	}
	inner := map[string]crossplane.Directives{}
	for _, d := range list {
		if !isEnclosing(d.Directive) {
			rest = append(rest, d)
			continue
		}
		if err := checkEnclosing(d); err != nil {
			return nil, err
		}
		inner[d.Directive] = append(inner[d.Directive], d.Block...)
	}
	read := func(name string) *block {
		if len(inner[name]) == 0 {
			return nil
		}
		return r.block(inner[name], inServer, closesIngress)
	}
	r.in.enclosing = enclosing{http: read("http"), server: read("server")}
	return rest, nil
}

// checkEnclosing validates the directives of an enclosing block, which the parser skips.
func checkEnclosing(outer *crossplane.Directive) error {
	for _, d := range outer.Block {
		if !slices.Contains(inheritedDirectives, d.Directive) || d.IsBlock() {
			return fmt.Errorf("line %d: the block %s can have only directives for response headers, but has %s", d.Line, outer.Directive, d.Directive)
		}
		if _, err := parseSnippet(directiveText(d), true); err != nil {
			return fmt.Errorf("line %d: %s has the wrong number of arguments", d.Line, d.Directive)
		}
	}
	return nil
}

// outerContexts returns the blocks around a location, from the outermost. As in ingress-nginx, the class's directives
// for a server follow the server-snippet.
func (x *run) outerContexts(s state) (list []*block) {
	class := s.at.ingress.enclosing
	for _, b := range []*block{class.http, x.server.snippet.then(class.server)} {
		if b != nil {
			list = append(list, b)
		}
	}
	return list
}

// inheritedHeaders counts the changes to response headers that precede those of a location.
func (x *run) inheritedHeaders(s state) (n int) {
	for _, b := range x.outerContexts(s) {
		n += len(b.response)
	}
	return n
}

// leadingDenials returns the denials with which a class's snippet starts, and its response headers, or nil. They stand
// for settings that ingress-nginx applies to a whole server, so no snippet of an Ingress may skip them.
func leadingDenials(common *block) *block {
	n := 0
	for common != nil && n < len(common.statements) && common.statements[n].isClassDenial() {
		n++
	}
	if n == 0 {
		return nil
	}
	return &block{statements: common.statements[:n], response: common.response, added: common.added, hidden: common.hidden, contentType: common.contentType}
}

// isClassDenial reports whether a statement is [ClosingDirective], or a list of blocked user agents or referrers.
func (s *statement) isClassDenial() bool {
	if s.kind != branches {
		return s.answers(503)
	}
	isList := s.op == "~" && !s.negated && (s.name == "http_user_agent" || s.name == "http_referer")
	return isList && len(s.body.statements) == 1 && s.body.statements[0].answers(403)
}

func (s *statement) answers(status int) bool {
	return s.kind == returns && s.status == status && s.text == ""
}

// denyFirst applies the leading denials of the class. The location has them too, but they are decided by then.
func (x *run) denyFirst(s state, next func(state)) {
	denials := s.at.ingress.denials
	if denials == nil {
		next(s)
		return
	}
	s.blocks = []*block{denials}
	x.execute(s, denials.statements, func(s state) {
		s.blocks = nil
		next(s)
	})
}
