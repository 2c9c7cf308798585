package nginx

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/route"
)

// cors holds the CORS annotations.
type cors struct {
	route.CORS
	methods, headers, expose string // as written
}

var originSyntax = regexp.MustCompile(`^(?:[a-z][-a-z0-9+.]*://(?:\*\.)?[-A-Za-z0-9.]+(?::\d+)?|\*|null)$`)

func (r *reader) cors() *cors {
	if !r.flag("enable-cors", false) {
		return nil
	}
	c := &cors{}
	list := func(name, unset string) (text string, items []string) {
		text = cmp.Or(r.text(name), unset)
		items = strings.Fields(strings.ReplaceAll(text, ",", " "))
		if strings.ContainsAny(text, "\r\n") {
			text = strings.Join(items, ",")
		}
		if slices.ContainsFunc(items, func(item string) bool { return check.Token(item) != nil }) {
			r.deny(name, "%q is not a list of names", text)
		}
		return text, items
	}
	c.methods, c.Methods = list("cors-allow-methods", "GET, PUT, POST, DELETE, PATCH, OPTIONS")
	c.headers, c.Headers = list("cors-allow-headers", "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization")
	c.expose, c.Expose = list("cors-expose-headers", "")
	c.Credentials, c.MaxAge = r.flag("cors-allow-credentials", true), uint32(r.number("cors-max-age", 1_728_000, math.MaxInt32))
	if r.text("cors-allow-origin") == "" {
		c.Origins = []string{"*"}
	}
	for _, origin := range r.list("cors-allow-origin") {
		if originSyntax.MatchString(origin) {
			c.Origins = append(c.Origins, origin)
		} else {
			r.differs("cors-allow-origin", "%q is not an origin such as https://example.com, so it is not allowed", origin)
		}
	}
	if slices.Contains(c.Origins, "*") {
		c.Origins = []string{"*"}
	}
	return c
}

// allowed returns the condition for the allowed origins, or nil if all are.
func (c *cors) allowed() []route.HeaderMatch {
	if slices.Contains(c.Origins, "*") {
		return nil
	}
	list := make([]string, len(c.Origins))
	for i, origin := range c.Origins {
		list[i] = strings.Replace(regexp.QuoteMeta(origin), `\*`, `[a-z0-9-]+`, 1)
	}
	return []route.HeaderMatch{{Name: "origin", Regex: true, Value: "(?i)" + strings.Join(list, "|")}}
}

// responseHeaders returns the headers of every response to an allowed origin.
func (c *cors) responseHeaders() []header {
	list := []header{{name: "access-control-allow-origin", value: "$http_origin"}}
	if slices.Contains(c.Origins, "*") {
		list[0].value = "*"
	}
	add := func(name, value string) {
		if value != "" {
			list = append(list, header{name: "access-control-" + name, value: value, literal: true})
		}
	}
	if c.Credentials {
		add("allow-credentials", "true")
	}
	add("allow-methods", c.methods)
	add("allow-headers", c.headers)
	add("expose-headers", c.expose)
	add("max-age", strconv.Itoa(int(c.MaxAge)))
	return list
}
