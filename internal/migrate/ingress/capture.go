package ingress

import (
	"fmt"
	"net/url"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
)

// wholePath is the pattern of a rewrite or redirect that applies to every path.
const wholePath = ".*"

const locationHeader = "location"

// traffic returns the rule's own TrafficPolicy, which it creates if necessary.
func (r *rule) traffic() *trafficv1.TrafficPolicySpec {
	if r.Traffic == nil {
		r.Traffic = &trafficv1.TrafficPolicySpec{}
	}
	return r.Traffic
}

// convertLocation replaces a redirect that sets its Location header with an entry of a TrafficPolicy.
func (v *virtualHost) convertLocation(r *rule) {
	if r.Redirect == nil {
		return
	}
	var parts []route.Part
	fixed := slices.IndexFunc(r.Response.Set, func(h route.Header) bool { return h.Name == locationHeader })
	if i := slices.IndexFunc(r.Response.Computed, func(h route.ComputedHeader) bool { return h.Name == locationHeader }); i >= 0 {
		parts = r.Response.Computed[i].Value
	} else if fixed >= 0 {
		parts = []route.Part{{Text: r.Response.Set[fixed].Value}}
	} else {
		return
	}
	to, ok := redirectTo(parts)
	switch {
	case ok:
		to.StatusCode = new(int32(r.Redirect.Status))
		r.Redirect, r.traffic().Redirects = nil, []trafficv1.Redirect{to}
		r.Response.Set = slices.DeleteFunc(slices.Clone(r.Response.Set), func(h route.Header) bool { return h.Name == locationHeader })
		r.Response.Computed = slices.DeleteFunc(slices.Clone(r.Response.Computed), func(h route.ComputedHeader) bool { return h.Name == locationHeader })
		r.Response.Remove = slices.DeleteFunc(slices.Clone(r.Response.Remove), func(name string) bool { return name == locationHeader })
	case fixed < 0: // a filter can set any fixed text
		r.site.ingress.Note(migrate.Error, r.field(), "a redirect can take only its scheme, host and path from the request, so the requests that reach it get 503")
		r.close()
	}
}

// redirectTo converts the parts of a URL, or returns false.
func redirectTo(parts []route.Part) (to trafficv1.Redirect, ok bool) {
	const ownScheme, ownHost = "request", "request.invalid"
	to.Pattern, to.DropQuery = wholePath, true
	var text string
	for i, p := range parts {
		switch header := p.Kind == route.RequestHeader; {
		case p.Kind == route.Text:
			text += strings.ReplaceAll(p.Text, "$", "$$")
		case header && p.Text == "x-forwarded-proto" && i == 0:
			text += ownScheme
		case header && p.Text == route.Authority && strings.HasSuffix(text, "://"):
			text += ownHost
		case p.Kind == route.PathOnly:
			text += "$0"
		case header && p.Text == route.Target && i == len(parts)-1 && !strings.ContainsAny(text, "?#"):
			text, to.DropQuery = text+"$0", false
		default:
			return to, false
		}
	}
	if scheme, rest, absolute := strings.Cut(text, "://"); absolute && !strings.ContainsAny(scheme, "/$") {
		end := strings.IndexAny(rest+"/", "/$?#")
		u, err := url.Parse("//" + strings.ToLower(rest[:end]))
		if err != nil || u.User != nil || end == len(rest) { // a redirect always has a path
			return to, false
		}
		if text = rest[end:]; scheme != ownScheme {
			to.Scheme = &scheme
		}
		if u.Hostname() != ownHost {
			to.Hostname = new(gatewayv1.PreciseHostname(u.Hostname()))
		}
		if port, err := strconv.ParseUint(u.Port(), 10, 16); err == nil {
			to.Port = new(int32(port))
		}
	}
	to.Path = text
	sample := &route.Redirect{Status: 302, Scheme: deref(to.Scheme), Host: string(deref(to.Hostname))}
	_, err := route.NewCapture(route.CaptureConfig{Pattern: to.Pattern, Template: to.Path, Redirect: sample})
	return to, err == nil && !strings.HasPrefix(text, "//")
}

func deref[T any](p *T) (value T) {
	if p != nil {
		return *p
	}
	return value
}

func template(path string) string { return strings.ReplaceAll(path, "$", "$$") }

// limited returns a rewrite that applies only to the paths of a pattern, or false if it has another pattern.
func limited(r trafficv1.Rewrite, pattern string) (trafficv1.Rewrite, bool) {
	ok := r.Pattern == pattern || r.Pattern == wholePath
	r.Pattern = pattern
	return r, ok
}

// foldRedirect adds the redirect of r to the next rule. The checks of that rule would precede it, so it must have none.
func (v *virtualHost) foldRedirect(r, next *rule, pattern string) bool {
	var to trafficv1.Redirect
	switch d := r.Redirect; {
	case next.Auth != nil || r.forwards() || r.Direct != nil || slices.ContainsFunc(next.Response.Set, func(h route.Header) bool { return h.Name == locationHeader }):
		return false
	case d == nil && r.Traffic != nil && len(r.Traffic.Redirects) == 1:
		to = r.Traffic.Redirects[0]
	case d != nil && d.Path.Kind == route.KeepPath && (d.Host != "" || d.Scheme != ""):
		to = trafficv1.Redirect{Rewrite: trafficv1.Rewrite{Pattern: wholePath, Path: "$0"}, StatusCode: new(int32(d.Status))}
		to.Scheme, to.Hostname, to.Port = optional(d.Scheme), optional(gatewayv1.PreciseHostname(d.Host)), optional(int32(d.Port))
	default:
		return false
	}
	var ok bool
	if to.Rewrite, ok = limited(to.Rewrite, pattern); ok {
		next.traffic().Redirects = slices.Insert(next.traffic().Redirects, 0, to)
	}
	return ok
}

// foldRewrite adds the rewrite of r to the next rule, if the rules differ in nothing else.
func (v *virtualHost) foldRewrite(r, next *rule, pattern string) bool {
	own := deref(r.Traffic)
	redirected := func(to trafficv1.Redirect) bool { return v.Overlap(to.Pattern, pattern) } // redirects apply first
	if !sameExceptPath(r, next) || len(own.Redirects) > 0 || len(own.Rewrites) > 1 || slices.ContainsFunc(deref(next.Traffic).Redirects, redirected) {
		return false
	}
	to := trafficv1.Rewrite{Pattern: wholePath, Path: "$0"}
	if r.Rewrite.Path.Kind == route.ReplacePath {
		to.Path = template(r.Rewrite.Path.Value)
	}
	if len(own.Rewrites) == 1 {
		if to = own.Rewrites[0]; r.Rewrite.Path.Kind != route.KeepPath {
			return false
		}
	}
	to, ok := limited(to, pattern)
	if ok {
		next.traffic().Rewrites = slices.Insert(next.traffic().Rewrites, 0, to)
	}
	return ok
}

// optional returns nil for the zero value.
func optional[T comparable](value T) *T {
	if value == *new(T) {
		return nil
	}
	return &value
}

// spell returns the pattern of a rewrite or redirect for undecoded paths. It must match every spelling that the rule
// does, or the backend would receive a path that is not rewritten.
func spell(pattern string, plain bool) (string, error) {
	if plain || pattern == wholePath {
		return pattern, nil
	}
	return route.AnySpelling(pattern)
}

// isOwnPath reports whether all matches have a pattern as their path, in its plain spelling.
func (r *rule) isOwnPath(pattern string) bool {
	return !slices.ContainsFunc(r.matches, func(m httpmatch.Ranked) bool { return m.Path.Kind != route.PathRegex || m.Path.Value != pattern })
}

// convertCaptures makes the rewrites and redirects of a rule valid in a TrafficPolicy.
func (r *rule) convertCaptures() (err error) {
	if r.Traffic == nil {
		return nil
	}
	for i := range r.Traffic.Redirects {
		to := &r.Traffic.Redirects[i]
		if to.Pattern, err = spell(to.Pattern, r.isOwnPath(to.Pattern)); err != nil {
			return err
		}
		if _, err = route.NewCapture(route.CaptureConfig{Pattern: to.Pattern, Template: to.Path, DropQuery: to.DropQuery, Redirect: &route.Redirect{Status: 302}}); err != nil {
			return fmt.Errorf("redirect: %w", err)
		}
	}
	var list []trafficv1.Rewrite
	for _, own := range r.Traffic.Rewrites {
		converted, err := spellRewrites([]trafficv1.Rewrite{own}, r.isOwnPath(own.Pattern))
		if err != nil && strings.HasPrefix(own.Path, "$") {
			converted, err = spellRewrites(r.withSlash(own), r.isOwnPath(own.Pattern))
		}
		if err != nil {
			return fmt.Errorf("rewrite: %w", err)
		}
		list = append(list, converted...)
	}
	r.Traffic.Rewrites = list
	return nil
}

func spellRewrites(list []trafficv1.Rewrite, plain bool) (_ []trafficv1.Rewrite, err error) {
	for i := range list {
		to := &list[i]
		if to.Pattern, err = spell(to.Pattern, plain); err != nil {
			return nil, err
		}
		if _, err = route.NewCapture(route.CaptureConfig{Pattern: to.Pattern, Template: to.Path, DropQuery: to.DropQuery}); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// withSlash converts a rewrite whose path starts with a group into rewrites whose paths start with a slash. The first
// takes the paths in which the group has that slash.
func (r *rule) withSlash(own trafficv1.Rewrite) []trafficv1.Rewrite {
	own.Path = "/" + own.Path
	re, err := syntax.Parse(own.Pattern, syntax.Perl)
	if err != nil || len(own.Path) < len("/$1") {
		return []trafficv1.Rewrite{own}
	}
	moved, always := moveSlash(re, int(own.Path[2]-'0'))
	first := own
	if first.Pattern = re.String(); moved && always {
		return []trafficv1.Rewrite{first}
	}
	if !moved {
		r.site.ingress.Note(migrate.Error, r.field(), "the new path %s starts with a group, so it gets a slash before it, even if the group has one; change the rewrite", own.Path[1:])
		return []trafficv1.Rewrite{own}
	}
	r.site.ingress.Note(migrate.Warning, r.field(), "the new path %s gets a leading slash if its group has none", own.Path[1:])
	return []trafficv1.Rewrite{first, own}
}

// moveSlash makes a group follow a slash that it used to start with. always means that every match had that slash.
func moveSlash(re *syntax.Regexp, group int) (moved, always bool) {
	if re.Op != syntax.OpCapture || re.Cap != group {
		for _, sub := range re.Sub {
			if moved, always = moveSlash(sub, group); moved {
				return true, always && (re.Op == syntax.OpConcat || re.Op == syntax.OpCapture)
			}
		}
		return false, false
	}
	first := re.Sub[0]
	for first.Op == syntax.OpConcat {
		first = first.Sub[0]
	}
	switch {
	case first.Op == syntax.OpLiteral && first.Rune[0] == '/':
		if first.Rune, always = first.Rune[1:], true; len(first.Rune) == 0 {
			first.Op = syntax.OpEmptyMatch
		}
	case first.Op != syntax.OpStar || first.Sub[0].Op != syntax.OpAnyCharNotNL:
		return false, false
	}
	inner := &syntax.Regexp{Op: syntax.OpCapture, Cap: re.Cap, Name: re.Name, Sub: slices.Clone(re.Sub)}
	*re = syntax.Regexp{Op: syntax.OpConcat, Sub: []*syntax.Regexp{{Op: syntax.OpLiteral, Rune: []rune{'/'}}, inner}}
	return true, always
}
