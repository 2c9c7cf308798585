package nginx

import (
	"slices"
	"strconv"
	"strings"
)

// httpsRedirect says when a location redirects plain HTTP.
type httpsRedirect struct {
	withTLS, always, keepSlash bool
}

func (r httpsRedirect) applies(s *Server) bool { return r.always || r.withTLS && s.tls }

// readPaths reads the annotations that change, redirect or answer requests.
func (r *reader) readPaths() {
	in := r.in
	in.regex, in.prefixHeader = r.flag("use-regex", false), r.text("x-forwarded-prefix")
	in.toHTTPS = httpsRedirect{r.flag("ssl-redirect", true), r.flag("force-ssl-redirect", false), r.flag("preserve-trailing-slash", false)}
	in.relative, _ = strconv.ParseBool(r.text("relative-redirects")) // an invalid value restricts nothing
	in.ownHost = !slices.Contains([]string{"", forwardedHostVariable}, r.text("upstream-vhost"))
	logged, invalid := strconv.ParseBool(r.text("enable-access-log"))
	in.unlogged = !logged && invalid == nil
	in.cors = r.cors()
	if in.target = r.text("rewrite-target"); in.target != "" {
		if strings.ContainsAny(in.target, " \t\r\n;\"'") {
			r.deny("rewrite-target", "%q is not a path or a URL", in.target)
		}
		in.rewrite = &statement{kind: rewrites, flag: "break", text: in.target, field: r.field("rewrite-target")}
	}
	in.snippet = r.snippet("configuration-snippet", r.text("configuration-snippet"), false).then(r.commonSnippet())
	if redirect := r.redirect(); redirect != nil {
		in.snippet = in.snippet.then(&block{statements: []statement{*redirect}})
	}
}

func (r *reader) redirect() *statement {
	name, status := "temporal-redirect", int32(302)
	if r.text(name) == "" {
		name, status = "permanent-redirect", 301
	}
	target := r.text(name)
	if target == "" {
		return nil
	}
	const maxStatus = 599
	if code := r.number(name+"-code", status, maxStatus); isRedirect(int(code)) {
		status = code
	} else {
		r.differs(name+"-code", "the status is %d, because it must be 301, 302, 303, 307 or 308", status)
	}
	if !isAbsolute(target) && !strings.HasPrefix(target, "/") || strings.ContainsAny(target, " \t\r\n") {
		r.deny(name, "%q is not an http or https URL", target)
	}
	return &statement{kind: returns, status: int(status), text: target, field: r.field(name)}
}

func isRedirect(status int) bool { return slices.Contains([]int{301, 302, 303, 307, 308}, status) }

// isAbsolute reports whether nginx takes the target of a rewrite for a URL.
func isAbsolute(target string) bool {
	return strings.HasPrefix(target, "http://") || strings.HasPrefix(target, "https://") || strings.HasPrefix(target, "$scheme")
}
