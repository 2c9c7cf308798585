package trace

import (
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/table"
)

// routedRequest is a request as the selected match of a route receives it.
type routedRequest struct {
	simulate.Request
	entry *table.Entry
}

// backendHeaders gives the headers of a request after the changes of its route.
type backendHeaders struct {
	request simulate.Request
	change  route.HeaderChange
}

func (a *attempt) headersFor(o Outcome) *backendHeaders {
	h := &backendHeaders{request: a.request.http}
	if r := a.routedRequest; r != nil {
		h = &backendHeaders{request: r.Request, change: r.entry.Filters.Request}
	}
	h.request.Authority = o.Host
	return h
}

func (h *backendHeaders) Values(name string) []string {
	values := valuesOf(h.change.Set, name)
	if len(values) == 0 && !slices.Contains(h.change.Remove, name) {
		values = h.request.Values(name)
	}
	return append(values, valuesOf(h.change.Add, name)...)
}

func valuesOf(headers []route.Header, name string) (values []string) {
	for _, h := range headers {
		if h.Name == name {
			values = append(values, h.Value)
		}
	}
	return values
}

// headerDoubt names a header that a rule checks for a call, and whose value at the pod is not known.
func (a *attempt) headerDoubt(policies []podpolicy.Policy, call mesh.Call) string {
	var checked []mesh.HeaderMatch
	add := func(rules []mesh.Rule, deny bool) {
		for _, r := range rules {
			checked = append(checked, slices.Concat(r.HeaderConditions(call, deny)...)...)
		}
	}
	for _, p := range policies {
		add(p.Allow, false)
		add(p.Deny, true)
	}
	for _, h := range checked {
		if a.mayChange(h.Name) {
			return "a rule checks the header " + h.Name + ", which the Gateway, the route or one of its policies may change"
		}
	}
	return ""
}

// mayChange reports whether a header may change in a way that backendHeaders does not predict.
func (a *attempt) mayChange(name string) bool {
	if a.routedRequest == nil || name == mesh.HostHeader {
		return false
	}
	e := a.routedRequest.entry
	computes := func(c route.HeaderChange) bool {
		return slices.ContainsFunc(c.Computed, func(h route.ComputedHeader) bool { return h.Name == name })
	}
	byBackend := slices.ContainsFunc(e.Backends, func(b route.Backend) bool {
		c := b.Request
		return computes(c) || slices.Contains(c.Remove, name) || len(valuesOf(slices.Concat(c.Set, c.Add), name)) > 0
	})
	ofProxies := strings.Contains(name, "forwarded") || slices.Contains([]string{"x-request-id", "x-real-ip", "traceparent", "tracestate"}, name)
	byPolicy := slices.ContainsFunc(a.Policies, func(p Policy) bool { return p.Restricts })
	return computes(e.Filters.Request) || byBackend || byPolicy || a.Gateway != "" && ofProxies || e.Origin.Kind == object.Ingress
}

// narrowedBy is like mismatchOf for the first entry that has the call's method and path, but an exclusion or a header
// condition that the call fails. It omits header values, which may be credentials.
func narrowedBy(r mesh.Rule, call mesh.Call, deny bool) (field, matched string) {
	matches := func(m mesh.RequestMatch) bool {
		return mesh.Rule{Principals: r.Principals, Requests: []mesh.RequestMatch{m}}.Matches(call, deny)
	}
	for _, m := range r.Requests {
		failed := slices.IndexFunc(m.Headers, func(h mesh.HeaderMatch) bool { return !h.Matches(call.Headers, deny) })
		switch {
		case !matches(mesh.RequestMatch{Methods: m.Methods, Paths: m.Paths}):
		case !matches(mesh.RequestMatch{NotMethods: m.NotMethods}):
			return fieldMethod, "methods other than " + report.Abbreviate(m.NotMethods)
		case !matches(mesh.RequestMatch{NotPaths: m.NotPaths}):
			matched = "paths other than " + report.Abbreviate(mesh.Strings[string](m.NotPaths))
			if call.Visibility() == mesh.MethodOnly {
				matched += ", and " + unclearPath
			}
			return fieldPath, matched
		case failed >= 0:
			return fieldHeaders, "requests that meet its condition for the header " + m.Headers[failed].Name
		}
	}
	return "", ""
}
