package nginx

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// DefaultHSTS is the Strict-Transport-Security header unless the class sets another.
const DefaultHSTS = "max-age=31536000; includeSubDomains"

// unavailable returns the rule for requests that must fail.
func (x *run) unavailable() expansion.Rule { return expansion.Rule{Direct: &route.Direct{Status: 503}} }

// respond follows a return. nginx answers before it checks addresses and credentials.
func (x *run) respond(s state, st *statement) {
	v, err := x.resolve(s, st.text)
	body, isConstant := v.constant()
	status := uint32(st.status)
	switch {
	case err != nil:
		x.fail(s, st, err)
		return
	case isRedirect(st.status):
		x.redirect(s, st, status, v, false)
		return
	case !isConstant:
		x.fail(s, st, errors.New("the text of a response can have only variables with a fixed value"))
		return
	case status == 444 || status == 499:
		x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, st.field), 0, "return %d answers 403, and does not close the connection", status))
		status, body = 403, ""
	case status == 204 || status == 205:
		body = ""
	}
	r := x.direct(s, status, body)
	r.AnswersFirst = status < 300 && body == "" // a body or an error page may be confidential
	x.emit(s, r)
}

// fieldOf returns the field at which to report a setting that may belong to another Ingress.
func (x *run) fieldOf(s state, field string) string {
	if !x.owns(s) || field == "" {
		return expansion.FieldOf(x.first.name)
	}
	return field
}

// direct returns the rule for a response from the proxy.
func (x *run) direct(s state, status uint32, body string) expansion.Rule {
	r := expansion.Rule{Direct: &route.Direct{Status: status, Body: body, ContentType: "text/html"}}
	for _, b := range x.contexts(s) {
		r.Direct.ContentType = cmp.Or(b.contentType, r.Direct.ContentType)
	}
	r.Response = x.responseHeaders(s, status)
	if i := slices.IndexFunc(r.Response.Add, func(h route.Header) bool { return h.Name == "content-type" }); i >= 0 { // nginx sends both
		r.Direct.ContentType, r.Response.Add = r.Response.Add[i].Value, slices.Delete(r.Response.Add, i, i+1)
	}
	if in := s.at.ingress; s.entered && s.at.kind != fromSnippet && body == "" && slices.Contains(in.errorCodes, int32(status)) {
		r.Policies = x.policies(in)
		r.Traffic = &trafficv1.TrafficPolicySpec{ErrorPages: x.errorPages(in)}
		x.describePages(s, &r)
	}
	return r
}

// urlStart matches the scheme, host and port of a URL. A host from a variable follows in the next part.
var urlStart = regexp.MustCompile(`^(https?)://([-a-z0-9.]*)(?::(\d{1,5}))?($|[/?].*)`)

// splitURL separates the path and query of a target. It returns false if the rest depends on the request.
func splitURL(v value) (to route.Redirect, rest value, ok bool) {
	text, _ := v.constant()
	part := urlStart.FindStringSubmatch(text)
	if part == nil {
		return to, v, !isAbsolute(text)
	}
	port, _ := strconv.ParseUint(part[3], 10, 32) // 0 if there is none
	to, rest = route.Redirect{Scheme: part[1], Host: part[2], Port: uint32(port)}, constant(part[4]).then(v[1:])
	if to.Host != "" {
		return to, rest, !strings.HasSuffix(to.Host, ".") && !strings.HasSuffix(to.Host, "-")
	}
	if len(rest) == 0 || !rest[0].isHeader(route.Authority) {
		return to, nil, false
	}
	return to, rest[1:], true
}

// redirect answers with a redirect. withQuery appends the request's query.
func (x *run) redirect(s state, st *statement, status uint32, target value, withQuery bool) {
	if target.has(route.Argument, route.Cookie, route.Property) { // only a header can have these
		target = target.withComputedQuery()
		if withQuery {
			target = target.thenQuery()
		}
	}
	to, rest, split := splitURL(target)
	to.Status = status
	r := expansion.Rule{Filters: route.Filters{Redirect: &route.Redirect{Status: status}}}
	headers := changes{x.responseHeaders(s, status)}
	regex, template, endsWithQuery, err := rest.template()
	switch {
	case split && len(rest) == 1 && (rest[0].isHeader(route.Target) || withQuery && rest[0].Kind == route.PathOnly):
		r.Redirect = &to
		x.checkRelative(s, to)
	case target.computable() && (!withQuery || !split || err != nil || endsWithQuery):
		if text, _ := target.constant(); strings.HasPrefix(text, "/") && !x.site.Portable && !s.redirectsRelatively() { // nginx makes it absolute
			target = x.clientScheme(s).then(constant("://")).then(fromHeader(route.Authority)).then(target)
		}
		headers.set("location", target)
	case !split:
		x.fail(s, st, errors.New("a group cannot be part of the host of a URL"))
		return
	case err != nil:
		x.fail(s, st, err)
		return
	default:
		if !strings.HasPrefix(template, "$") && !strings.HasPrefix(template, "/") {
			template = "/" + template
		}
		capture := trafficv1.Redirect{Rewrite: trafficv1.Rewrite{Pattern: regex, Path: template, DropQuery: !withQuery && !endsWithQuery}, StatusCode: new(int32(status))}
		setOrigin(&capture, to)
		x.checkRelative(s, to)
		r.Redirect, r.Policies = nil, x.policies(s.at.ingress)
		r.Traffic, r.Fields["redirects"] = &trafficv1.TrafficPolicySpec{Redirects: []trafficv1.Redirect{capture}}, x.fieldOf(s, st.field)
	}
	r.Response = headers.HeaderChange
	r.AnswersFirst = true
	x.emit(s, r)
}

// redirectsRelatively reports whether relative-redirects applies to a branch.
func (s state) redirectsRelatively() bool {
	return s.entered && s.at.kind != fromSnippet && s.at.ingress.relative
}

// checkRelative reports a redirect that should be relative, but whose URL Envoy builds.
func (x *run) checkRelative(s state, to route.Redirect) {
	if to.Scheme == "" && s.redirectsRelatively() {
		x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, s.at.ingress.field("relative-redirects")), 0,
			"a redirect that keeps the query or a part of the path has an absolute URL"))
	}
}

func setOrigin(capture *trafficv1.Redirect, to route.Redirect) {
	if to.Scheme != "" {
		capture.Scheme = &to.Scheme
	}
	if to.Host != "" {
		capture.Hostname = new(gatewayv1.PreciseHostname(to.Host))
	}
	if to.Port != 0 {
		capture.Port = new(int32(to.Port))
	}
}

// contexts returns the blocks whose settings apply, from the outermost.
func (x *run) contexts(s state) []*block {
	outer := x.outerContexts(s)
	if len(outer) == 0 {
		return s.blocks
	}
	return append(outer, s.blocks...)
}

// responseHeaders returns the changes to a response. status is 0 if the backend decides it.
func (x *run) responseHeaders(s state, status uint32) route.HeaderChange {
	var c changes
	var own block
	for _, b := range x.contexts(s) { // a block inherits these two only if it has none of its own
		if len(b.added) > 0 {
			own.added = b.added
		}
		if len(b.hidden) > 0 {
			own.hidden = b.hidden
		}
		own.response = append(own.response, b.response...)
	}
	for _, name := range own.hidden {
		c.remove(name)
	}
	in := s.at.ingress
	if hsts := ptr.Deref(in.class.Spec.StrictTransportSecurity, DefaultHSTS); x.site.Secure && hsts != "" && s.at.kind != fromSnippet {
		c.set("strict-transport-security", constant(hsts))
	}
	if s.withCORS && !x.usesCORSFilter(s) {
		own.response = slices.Insert(own.response, x.inheritedHeaders(s), in.cors.responseHeaders()...)
	}
	own.response = append(own.response, s.custom...)
	for i, h := range slices.Concat(own.response, own.added) {
		v, usable := x.headerValue(s, h)
		if _, isConstant := v.constant(); len(h.statuses) > 0 && status == 0 && !isConstant {
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, h.field), 0, "the header %s has a variable, so it is set whatever the status", h.name))
			h.statuses = nil
		}
		if status != 0 {
			usable, h.statuses = usable && (len(h.statuses) == 0 || slices.Contains(h.statuses, status)), nil
		}
		switch {
		case !usable:
		case i >= len(own.response), h.appends:
			c.add(h.name, v, h.statuses)
		case len(h.statuses) > 0:
			c.Computed = append(c.Computed, route.ComputedHeader{Name: h.name, Value: v.parts(), Statuses: h.statuses})
		default:
			c.set(h.name, v)
		}
	}
	return c.HeaderChange
}

// usesCORSFilter reports whether the Gateway API's filter stands in for headers that repeat the request's origin.
func (x *run) usesCORSFilter(s state) bool {
	return s.withCORS && x.site.Portable && s.at.ingress.cors.allowed() != nil
}

// headerValue resolves the value of a header, and reports whether it can be set.
func (x *run) headerValue(s state, h header) (value, bool) {
	if h.literal {
		return constant(h.value), true
	}
	v, err := x.resolve(s.withIdentity(), strings.Join(strings.FieldsFunc(h.value, func(c rune) bool { return c == '\r' || c == '\n' }), " "))
	v = v.withComputedQuery()
	if err == nil && !v.computable() {
		err = errors.New("a header cannot have a group of the path")
	}
	err = cmp.Or(err, s.checkQuery(v))
	if err != nil {
		x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, h.field), 0, "%v, so the header %s is omitted", err, h.name))
		return nil, false
	}
	return v, true
}
