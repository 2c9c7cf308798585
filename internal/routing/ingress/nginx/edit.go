package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	crossplane "github.com/nginxinc/nginx-go-crossplane"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/routing/report"
)

// edits holds the annotations that change the redirects and cookies of backends. Their texts may have variables.
type edits struct{ redirect, cookiePath, cookieDomain traffic.Replacement }

func (r *reader) edits() (e edits) {
	from, to := r.text("proxy-redirect-from"), r.text("proxy-redirect-to")
	if from != "" && from != "off" && from != "default" && to != "" && to != "off" { // the default replaces a name that no backend knows
		e.redirect = r.replacement("proxy-redirect-from", "proxy_redirect", from+" "+to)
	}
	e.cookiePath = r.replacement("proxy-cookie-path", "proxy_cookie_path", r.text("proxy-cookie-path"))
	e.cookieDomain = r.replacement("proxy-cookie-domain", "proxy_cookie_domain", r.text("proxy-cookie-domain"))
	return e
}

// replacement reads the arguments that an annotation gives to a directive.
func (r *reader) replacement(name, directive, args string) traffic.Replacement {
	if args == "" || args == "off" {
		return traffic.Replacement{}
	}
	switch list, err := parseSnippet(directive+" "+args+";", false); {
	case err != nil || len(list) != 1 || len(list[0].Args) != 2:
		r.differs(name, "%q is not a text and its replacement, so responses are not changed", args)
	case strings.HasPrefix(list[0].Args[0], "~"):
		r.differs(name, "a regular expression is not supported, so responses are not changed")
	default:
		return traffic.Replacement{From: list[0].Args[0], To: list[0].Args[1]}
	}
	return traffic.Replacement{}
}

// cookieFlags reads proxy_cookie_flags.
func (r snippetReader) cookieFlags(b *block, d *crossplane.Directive) {
	switch flags, err := parseCookieFlags(d.Args); {
	case slices.Equal(d.Args, []string{"off"}):
		r.note(report.ReasonSettingIgnored, d.Line, "%s has no effect", d.Directive)
	case err != nil:
		r.note(report.ReasonBehaviorDiffers, d.Line, "%s: %v, so cookies are not changed", d.Directive, err)
	default:
		b.cookieFlags = append(b.cookieFlags, flags)
	}
}

func parseCookieFlags(args []string) (out traffic.CookieFlags, err error) {
	switch name := args[0]; {
	case slices.Contains([]string{"~", "~.", "~.*", "~.+"}, name):
	case name == "" || strings.HasPrefix(name, "~") || strings.Contains(name, "$"):
		return out, errors.New("the cookie must be a name, or ~ for all")
	default:
		out.Cookie = name
	}
	if len(args) == 1 {
		return out, errors.New("the flags are missing")
	}
	texts := []string{"Secure", "HttpOnly", "SameSite=Strict", "SameSite=Lax", "SameSite=None"}
	for _, arg := range args[1:] {
		flag := traffic.CookieFlag{}
		flag.Name, _, _ = strings.Cut(strings.TrimPrefix(strings.ToLower(arg), "no"), "=")
		if i := slices.IndexFunc(texts, func(text string) bool { return strings.EqualFold(text, arg) }); i >= 0 {
			flag.Text = texts[i]
		} else if !slices.Contains([]string{"nosecure", "nohttponly", "nosamesite"}, strings.ToLower(arg)) {
			return out, fmt.Errorf("the flag %q is not supported", arg)
		}
		out.Flags = append(slices.DeleteFunc(out.Flags, func(o traffic.CookieFlag) bool { return o.Name == flag.Name }), flag)
	}
	return out, nil
}

// responseEdits returns the edits of a branch, or nil if it has none.
func (x *run) responseEdits(s state) *traffic.Edits {
	in := s.at.ingress
	resolve := func(name string, r traffic.Replacement) traffic.Replacement {
		from, badFrom := x.fixedText(s, r.From)
		to, badTo := x.fixedText(s, r.To)
		if badFrom != nil || badTo != nil {
			x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, in.field(name)), 0, "the texts %v, so responses are not changed", errNotFixed))
			return traffic.Replacement{}
		}
		return traffic.Replacement{From: from, To: to}
	}
	var flags []traffic.CookieFlags
	for _, b := range x.contexts(s) { // a block inherits them only if it has none of its own
		if len(b.cookieFlags) > 0 {
			flags = b.cookieFlags
		}
	}
	if in.upstream.http2 || in.edits == (edits{}) && len(flags) == 0 {
		return nil
	}
	e := &traffic.Edits{
		Redirect: resolve("proxy-redirect-from", in.edits.redirect), CookiePath: resolve("proxy-cookie-path", in.edits.cookiePath),
		CookieDomain: resolve("proxy-cookie-domain", in.edits.cookieDomain), CookieFlags: flags,
	}
	if strings.HasPrefix(e.Redirect.To, "/") && !in.relative {
		x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, in.field("proxy-redirect-to")), 0,
			"the edited Location has no scheme and host; if a client needs them, start the text with $scheme://$host"))
	}
	if c := in.traffic.SessionCookie; c != nil {
		e.Session = string(ptr.Deref(c.Name, ""))
	}
	return e
}

const maxFixedText = 1024

var errNotFixed = fmt.Errorf("can have only variables with a fixed value, and at most %d printable ASCII characters", maxFixedText)

// fixedText resolves a text that must be the same for all requests of a branch.
func (x *run) fixedText(s state, text string) (string, error) {
	v, err := x.resolve(s, text)
	text, isConstant := v.constant()
	if err != nil || !isConstant || len(text) > maxFixedText || strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c > '~' }) {
		return "", errNotFixed
	}
	return text, nil
}
