package nginx

import (
	"math"
	"regexp"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// canary holds the annotations of a canary Ingress.
type canary struct {
	choices       []choice
	weight, total uint32
}

// choice sends the requests with a header to the canary or to the main backend.
type choice struct {
	header route.HeaderMatch
	canary bool
}

// canary returns nil unless the Ingress is a canary. An invalid canary receives no requests.
func (r *reader) canary() *canary {
	if !r.flag("canary", false) && !r.in.denied {
		return nil
	}
	const percent = 100
	c := &canary{total: uint32(max(r.number("canary-weight-total", percent, math.MaxInt32), percent))}
	c.weight = min(uint32(r.number("canary-weight", 0, math.MaxInt32)), c.total)
	if name := strings.ToLower(r.text("canary-by-header")); name != "" {
		c.choices = r.headerChoices(strings.ReplaceAll(name, "_", "-"))
	}
	if name := r.text("canary-by-cookie"); name != "" {
		if check.Token(name) != nil {
			r.deny("canary-by-cookie", "%q is not the name of a cookie", name)
		}
		for _, value := range []string{"always", "never"} {
			h := route.HeaderMatch{Name: "cookie", Regex: true, Value: `(?:.*;\s*)?(?i:` + regexp.QuoteMeta(name) + `)=` + value + `(?:;.*)?`}
			c.choices = append(c.choices, choice{h, value == "always"})
		}
	}
	for i := range r.in.findings {
		if r.in.findings[i].effect == closesIngress {
			r.in.findings[i].effect = canaryUnused
		}
	}
	return c
}

// CanaryHosts returns the hosts of a canary, or nil for another Ingress.
func CanaryHosts(o *networkingv1.Ingress, class *expansion.Class) []string {
	if r := newReader(o, class); r.canary() != nil {
		return r.in.Hosts()
	}
	return nil
}

func (r *reader) headerChoices(name string) []choice {
	list := []choice{{route.HeaderMatch{Name: name, Value: "always"}, true}, {route.HeaderMatch{Name: name, Value: "never"}, false}}
	annotation := "canary-by-header"
	if value := r.text("canary-by-header-value"); value != "" {
		list = []choice{{route.HeaderMatch{Name: name, Value: value}, true}}
	} else if regex := r.text("canary-by-header-pattern"); regex != "" {
		list, annotation = []choice{{route.HeaderMatch{Name: name, Value: whole(regex, false), Regex: true}, true}}, "canary-by-header-pattern"
	}
	if err := (route.Route{Name: "canary", Headers: []route.HeaderMatch{list[0].header}}).ValidateFields(); err != nil {
		r.deny(annotation, "%v", err)
	}
	return list
}

// ignoreOnCanary reports the annotations that a canary takes from the main Ingress instead.
func (r *reader) ignoreOnCanary() {
	for _, name := range key.Sorted(r.values, strings.Compare) {
		restricts, _ := newReader(r.in.object, r.in.class).restricts(name)
		switch {
		case !isAnnotation(name), name == "affinity-canary-behavior": // ingress-nginx reads it on a canary
			r.checkAnnotation(name)
		case restricts:
			r.report(report.ReasonSettingIgnored, name, "a canary has the settings of its main Ingress, so the annotation is ignored")
		}
	}
}
