package trace

import (
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/route"
)

// describeMatch lists the conditions of a match.
func describeMatch(r route.Route) string {
	list := []string{describePath(r.Path)}
	if r.Method != "" {
		list = append(list, "method "+r.Method)
	}
	for _, h := range r.Headers {
		list = append(list, describeValue("header", h.Name, h.Value, h.Regex))
	}
	for _, q := range r.Query {
		list = append(list, describeValue("query parameter", q.Name, q.Value, q.Regex))
	}
	return strings.Join(list, ", ")
}

func describePath(p route.PathMatch) string {
	return [...]string{route.PathPrefix: "PathPrefix ", route.PathExact: "Exact ", route.PathRegex: "RegularExpression "}[p.Kind] + p.Value
}

func describeValue(what, name, value string, regex bool) string {
	if regex {
		return fmt.Sprintf("%s %s matching %s", what, name, value)
	}
	return fmt.Sprintf("%s %s=%s", what, name, value)
}

// describeMismatch returns the field of a match that a request fails, and a message. The message omits the
// request's values, which may be credentials.
func describeMismatch(r route.Route, failed simulate.Mismatch, request simulate.Request) (field, message string) {
	needs := func(condition string, present bool) string {
		if present {
			return "it needs " + condition + ", but the request has another value"
		}
		return "it needs " + condition + ", which is absent"
	}
	for _, h := range r.Headers {
		if failed == (simulate.Mismatch{Part: simulate.PartHeader, Name: h.Name}) {
			if h == route.GRPCContent() {
				return fieldHeaders, "it needs a gRPC content type, because an HTTPRoute has the same hostname"
			}
			return fieldHeaders, needs(describeValue("header", h.Name, h.Value, h.Regex), len(request.Values(h.Name)) > 0)
		}
	}
	for _, q := range r.Query {
		if failed == (simulate.Mismatch{Part: simulate.PartQuery, Name: q.Name}) {
			_, present := request.Parameter(q.Name)
			return fieldQueryParams, needs(describeValue("query parameter", q.Name, q.Value, q.Regex), present)
		}
	}
	if failed.Part == simulate.PartMethod {
		return fieldMethod, "it needs method " + r.Method
	}
	return fieldPath, "it needs " + describePath(r.Path)
}

// describeFilters lists the filters and settings of a rule, then those of its backends. backend converts a
// cluster name to the name of its Service port.
func describeFilters(r route.Route, backend func(string) string) []Filter {
	list := filters(r.Filters, "", backend)
	for _, c := range r.Captures {
		f := Filter{Type: "URLRewrite", Detail: fmt.Sprintf("path %q if it matches %s", c.Template, c.Pattern)}
		if c.Redirect != nil {
			f.Type = "RequestRedirect"
		}
		list = append(list, f)
	}
	if r.Timeout > 0 {
		list = append(list, Filter{Type: "Timeout", Detail: r.Timeout.String()})
	}
	if r.Retry != nil {
		detail := fmt.Sprintf("attempts %d, codes %v", r.Retry.Attempts, r.Retry.Codes)
		if r.Retry.CodesOnlyIfIdempotent {
			detail += " for idempotent methods"
		}
		if r.GRPC {
			detail += fmt.Sprintf(", gRPC statuses %v", r.Retry.GRPCStatuses())
		}
		if r.Retry.NonIdempotent {
			detail += ", all methods after a reset"
		}
		list = append(list, Filter{Type: "Retry", Detail: detail})
	}
	if r.Session != nil {
		list = append(list, Filter{Type: "SessionPersistence", Detail: r.Session.Name})
	}
	for _, b := range r.Backends {
		if b.Cluster != "" && b.Weight > 0 {
			list = append(list, filters(b.Filters, backend(b.Cluster), backend)...)
		}
	}
	return list
}

func filters(f route.Filters, owner string, backend func(string) string) []Filter {
	var list []Filter
	add := func(filterType string, details ...string) {
		if len(details) > 0 {
			list = append(list, Filter{Type: filterType, Backend: owner, Detail: strings.Join(details, ", ")})
		}
	}
	add("RequestHeaderModifier", headerChanges(f.Request)...)
	if d := f.Redirect; d != nil {
		add("RequestRedirect", fmt.Sprint("status ", d.Status))
	}
	add("URLRewrite", rewrites(f.Rewrite)...)
	for _, m := range f.Mirrors {
		add("RequestMirror", fmt.Sprintf("%g%% to %s", float64(m.PerMillion)/(route.Million/100), backend(m.Cluster)))
	}
	if f.CORS != nil {
		add("CORS", fmt.Sprintf("origins %v", f.CORS.Origins))
	}
	add("ResponseHeaderModifier", headerChanges(f.Response)...)
	return list
}

// headerChanges omits the values, which may be credentials for a backend.
func headerChanges(c route.HeaderChange) []string {
	var list []string
	for _, h := range c.Set {
		list = append(list, "set "+h.Name)
	}
	for _, h := range c.Add {
		list = append(list, "add "+h.Name)
	}
	for _, name := range c.Remove {
		if !slices.ContainsFunc(c.Computed, func(h route.ComputedHeader) bool { return h.Name == name }) {
			list = append(list, "remove "+name)
		}
	}
	for _, h := range c.Computed {
		verb := "set "
		if h.Append {
			verb = "add "
		}
		list = append(list, verb+h.Name)
	}
	return list
}

func rewrites(w route.Rewrite) []string {
	var list []string
	if w.Host != "" {
		list = append(list, "hostname "+w.Host)
	} else if w.ForwardedHost {
		list = append(list, "hostname from X-Forwarded-Host")
	}
	switch w.Path.Kind {
	case route.ReplacePath:
		list = append(list, fmt.Sprintf("path %q", w.Path.Value))
	case route.ReplacePrefix:
		list = append(list, fmt.Sprintf("prefix %q", w.Path.Value))
	case route.KeepPath, route.TrimSlash:
	}
	return list
}
