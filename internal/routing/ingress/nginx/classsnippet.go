package nginx

import (
	"slices"
	"strings"
)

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

// inheritedDirectives lists the directives of a server that can move to its locations.
var inheritedDirectives = strings.Fields(`add_header default_type expires grpc_hide_header more_clear_headers more_set_headers
	proxy_cookie_flags proxy_hide_header`)

// serverSnippet converts the key server-snippet, unless it decides which requests reach a backend.
func (r *configReader) serverSnippet() {
	const name = "server-snippet"
	text := r.text(name)
	if text == "" || strings.EqualFold(text, "false") {
		return
	}
	in := r.try(name, map[string]string{name: text})
	if in == nil {
		return
	}
	if b := in.settings().snippet; b.restricts() || len(b.statements) > 0 {
		r.unsupported(name, "only directives that change responses are converted; move the others to the key location-snippet, or to annotations")
		return
	}
	directives, _ := parseSnippet(text, true) // it has been read
	first := len(r.snippet)
	for _, d := range directives {
		if !slices.Contains(inheritedDirectives, d.Directive) {
			continue
		}
		line := d.Directive
		for _, arg := range d.Args {
			line += " " + quote(unescape.Replace(arg))
		}
		r.snippet = append(r.snippet, line+";")
	}
	if len(r.snippet) > first {
		r.differs(name, "the headers apply only to the paths of Ingresses, and a snippet of an Ingress does not override them")
	}
}
