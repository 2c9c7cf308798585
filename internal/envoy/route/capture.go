package route

import (
	"cmp"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/model/routename"
)

// CaptureConfig describes a rewrite or redirect of the requests whose path matches a pattern.
type CaptureConfig struct {
	Pattern   string // RE2; must match the whole path
	Template  string // the new path and query, with $0 to $9 and $$
	DropQuery bool
	// Decoded reads Pattern like that of a [PathMatch] with Decoded, and lets Template start with any group.
	Decoded  bool
	Redirect *Redirect // nil for a rewrite; its Path is ignored
}

// Capture is a validated [CaptureConfig].
type Capture struct {
	CaptureConfig
	condition        string // for the :path header
	regex, expansion string // Envoy's substitution
	query            string // the instruction for [QueryChain], if any
}

// NewCapture validates a rewrite or redirect. An error is a *check.InvalidError for "pattern", "path" or "URL".
func NewCapture(config CaptureConfig) (Capture, error) {
	pattern, err := config.Pattern, error(nil)
	if config.Decoded {
		if pattern, err = AnySpelling(pattern); err != nil {
			return Capture{}, check.Within("pattern", err)
		}
	}
	c := Capture{CaptureConfig: config, regex: "^(?:" + pattern + ")$", query: config.queryChange()}
	re, err := parsePattern(pattern)
	if err == nil {
		c.condition, err = targetPattern(re)
	}
	shift := 0
	if err == nil && c.query == embedQuery {
		c.regex, err = withoutStartAnchor(re)
		c.regex, shift = embeddedQuery+"("+c.regex+")$", 2
	}
	if err = cmp.Or(err, check.Regex(c.condition), check.Regex(c.regex)); err != nil {
		return Capture{}, check.Within("pattern", err)
	}
	if c.expansion, err = replacement(c.Template, re.MaxCap(), shift); err != nil {
		return Capture{}, check.Within("path", err)
	}
	if c.query == embedQuery {
		c.expansion += `\1`
	}
	switch t, group := c.Template, strings.HasPrefix(c.expansion, `\`); {
	case strings.HasSuffix(t, "?") || strings.Count(t, "?") > 1:
		return Capture{}, check.Invalid("path", "? must occur at most once, before a query; set dropQuery to discard the request's query")
	case c.Redirect == nil && strings.Contains(t, "#"):
		return Capture{}, check.Invalid("path", "only a redirect can have a fragment")
	case group && (c.Redirect != nil || c.Decoded || t[1] == '0' || capturesSlash(re, int(t[1]-'0'))): // Envoy adds the slash to a redirect
	case !strings.HasPrefix(t, "/") && c.Redirect != nil:
		return Capture{}, check.Invalid("path", "must start with / or a group; for a URL, set scheme and hostname, and keep only its path here")
	case !strings.HasPrefix(t, "/"):
		return Capture{}, check.Invalid("path", "must start with /, or with a group that always does; for another host, use redirects with a hostname")
	}
	if c.Redirect != nil {
		return c, check.Within("URL", c.Redirect.check(PathMatch{}))
	}
	return c, nil
}

// KeepsPath reports whether the template only repeats the pattern's literals and groups in their order.
func (c CaptureConfig) KeepsPath() bool {
	re, err := syntax.Parse(c.Pattern, syntax.Perl)
	if err != nil {
		return false
	}
	parts := []*syntax.Regexp{re}
	if re.Op == syntax.OpConcat {
		parts = re.Sub
	}
	rest, _, _ := strings.Cut(c.Template, "?")
	if rest == "$0" {
		return true
	}
	for _, part := range parts {
		text := string(part.Rune)
		if part.Op == syntax.OpCapture {
			text = fmt.Sprintf("$%d", part.Cap)
		} else if part.Op != syntax.OpLiteral && part.Op != syntax.OpBeginText && part.Op != syntax.OpEndText {
			return false
		}
		head := rest[:min(len(text), len(rest))]
		if head != text && (part.Flags&syntax.FoldCase == 0 || !strings.EqualFold(head, text)) {
			return false
		}
		rest = rest[len(head):]
	}
	return rest == ""
}

// encodeCaptures returns the Envoy routes that precede those of r. Each capture gets a copy of r with one more
// condition.
func (r Route) encodeCaptures(vhost Host) ([]*routev3.Route, error) {
	var list []*routev3.Route
	for i := range r.Captures {
		routes, err := r.forCapture(i).Encode(vhost)
		if err != nil {
			return nil, err
		}
		list = append(list, routes...)
	}
	return list, nil
}

func (r Route) forCapture(i int) Route {
	c := &r.Captures[i]
	r.Name += routename.Pattern(i, c.query)
	r.Captures = nil
	r.Headers = append(slices.Clip(r.Headers), HeaderMatch{Name: ":path", Value: c.condition, Regex: true})
	if c.Redirect != nil {
		r.Redirect, r.Backends, r.Direct = new(*c.Redirect), nil, nil
		r.Redirect.Path = PathChange{Capture: c}
		return r
	}
	r.Rewrite.Path, r.Backends = PathChange{Capture: c}, slices.Clone(r.Backends)
	for j := range r.Backends {
		r.Backends[j].Rewrite.Path = PathChange{}
	}
	if c.ChangesQuery() {
		r.Request.Computed = beforeQueryChange(r.Request.Computed)
	}
	if c.query == embedQuery {
		r.Request.Remove = append(slices.Clip(r.Request.Remove), loggedPath)
	}
	return r
}
