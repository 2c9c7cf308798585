package nginx

import (
	"slices"
	"strconv"
	"strings"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// intercepts reports whether error pages also replace the responses of backends. In ingress-nginx, the Ingress and the
// ConfigMap can each turn that on with their own list of statuses, and neither can turn it off for the other.
func (r *reader) intercepts() bool {
	turnsOn := func(settings map[string]string) bool {
		disabled, _ := strconv.ParseBool(strings.TrimSpace(settings["disable-proxy-intercept-errors"])) // an invalid value restricts nothing
		return strings.TrimSpace(settings["custom-http-errors"]) != "" && !disabled
	}
	return turnsOn(r.values) || turnsOn(r.in.class.Spec.DefaultAnnotations)
}

// checkSignInPages reports that the 401 of a backend starts no sign-in. In nginx, auth-signin is an error page too.
func (r *reader) checkSignInPages() {
	if r.in.intercepts && r.text("auth-url") != "" && r.text("auth-signin") != "" {
		r.differs("auth-signin", "only the check's 401 leads to the sign-in; with custom-http-errors, ingress-nginx also redirects the backend's 401")
	}
}

// objectHeaders returns the headers that name the Ingress and the Service of a location to the Service of its pages.
func (x *run) objectHeaders(s state) map[string]string {
	names := map[string]string{"x-namespace": s.at.ingress.object.Namespace, "x-ingress-name": s.at.ingress.object.Name}
	if s.at.backend.Field != "" {
		names["x-service-name"] = s.at.backend.Service.Name
		names["x-service-port"], _ = servicePort(x, s).constant()
	}
	return names
}

// describePages lets the error pages of a rule replace the whole response, except for the headers that the rule sets
// or removes whatever the status.
func (x *run) describePages(s state, r *expansion.Rule) {
	if len(r.Traffic.ErrorPages) == 0 {
		return
	}
	kept := slices.Clone(r.Response.Remove)
	for _, h := range slices.Concat(r.Response.Set, r.Response.Add) {
		kept = append(kept, h.Name)
	}
	for _, h := range r.Response.Computed {
		if len(h.Statuses) == 0 {
			kept = append(kept, h.Name)
		}
	}
	r.Options.Pages = &traffic.WholePages{Request: x.objectHeaders(s), Kept: kept, OnlyLocal: !s.at.ingress.intercepts}
}

// describeOutage sets the headers of an error page if default-backend stands in for the location's Service.
func (x *run) describeOutage(s state, r *expansion.Rule) {
	if r.Backends[0].Service == s.at.backend.Service {
		return
	}
	c, names := changes{r.Request}, x.objectHeaders(s)
	c.set("x-code", constant("503"))
	c.set("x-format", fromHeader("accept"))
	for _, name := range key.Sorted(names, strings.Compare) {
		c.set(name, constant(names[name]))
	}
	r.Request = c.HeaderChange
}
