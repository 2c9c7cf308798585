package compare

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress"
)

// annotations holds the annotations of an Ingress without their prefix, which each controller can choose.
type annotations map[string]string

func annotationsOf(o *networkingv1.Ingress) annotations {
	a := annotations{}
	for _, name := range slices.Sorted(maps.Keys(o.Annotations)) {
		a[path.Base(name)] = strings.TrimSpace(o.Annotations[name])
	}
	return a
}

func (a annotations) enabled(name string) bool { return ingressnginx.IsTrue(a[name]) }

// regexHosts returns the hosts on which ingress-nginx reads the paths of all Ingresses as regular expressions.
func regexHosts(documents []analyze.Document) map[string]bool {
	hosts := map[string]bool{}
	for _, doc := range documents {
		o, is := doc.Object.(*networkingv1.Ingress)
		if !is {
			continue
		}
		if a := annotationsOf(o); a.enabled("use-regex") || a["rewrite-target"] != "" {
			for _, rule := range o.Spec.Rules {
				hosts[rule.Host] = true
			}
		}
	}
	return hosts
}

func (d *deriver) ingress(source string, o *networkingv1.Ingress) {
	if d.IngressClass != "" && ingress.ClassName(o) != d.IngressClass {
		return
	}
	a := annotationsOf(o)
	rules := o.Spec.Rules
	if len(rules) == 0 { // the default backend serves all hosts
		rules = []networkingv1.IngressRule{{}}
	}
	for n, rule := range rules {
		origins := d.ingressOrigins(source, rule.Host, a)
		if len(origins) == 0 {
			continue
		}
		headers, err := a.requestHeaders()
		if err != nil {
			d.plan.addGap(source, err.Error())
		}
		if rule.HTTP == nil || o.Spec.DefaultBackend != nil || a["app-root"] != "" {
			d.add(source, origins, match{paths: []string{"/"}, headers: headers})
		}
		d.snippets(source, origins, a)
		if rule.HTTP == nil {
			continue
		}
		for i, p := range rule.HTTP.Paths {
			field := fmt.Sprintf("%s spec.rules[%d].http.paths[%d]", source, n, i)
			d.add(field, origins, match{paths: ingressPaths(p, d.regexHosts[rule.Host]), headers: headers})
		}
	}
}

// ingressOrigins includes HTTPS even without a tls section, because a default certificate can serve the host.
func (d *deriver) ingressOrigins(source, host string, a annotations) (out []origin) {
	hosts := []string{host}
	for alias := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(a["server-alias"], ",", " "))) {
		if !ValidHost(alias) {
			d.plan.addGap(source, fmt.Sprintf("the server-alias %q is not a hostname; compare real URLs with --urls", alias))
			continue
		}
		hosts = append(hosts, alias)
	}
	if a.enabled("from-to-www-redirect") && host != "" && !hostname.IsWildcard(host) {
		other, hasWWW := strings.CutPrefix(host, "www.")
		if !hasWWW {
			other = "www." + host
		}
		hosts = append(hosts, other)
	}
	for _, name := range hosts {
		out = append(out, origin{"http", name, "80"}, origin{"https", name, "443"})
	}
	return d.selected(out...)
}

func ingressPaths(p networkingv1.HTTPIngressPath, regex bool) []string {
	text := cmp.Or(p.Path, "/")
	withoutDots := strings.ReplaceAll(text, ".", "") // a dot alone, as in /app.js, matches itself
	switch {
	case regex && regexp.QuoteMeta(withoutDots) != withoutDots:
		return examples(text)
	case p.PathType != nil && *p.PathType == networkingv1.PathTypeExact:
		return []string{text}
	}
	return prefixExamples(text)
}

// requestHeaders returns the headers that trigger CORS and select a canary. It also returns an error if no header
// selects the canary.
func (a annotations) requestHeaders() (map[string]string, error) {
	headers := map[string]string{}
	if a.enabled("enable-cors") {
		first, _, _ := strings.Cut(a["cors-allow-origin"], ",")
		headers["origin"] = exampleOrigin(strings.TrimSpace(first))
	}
	if !a.enabled("canary") {
		return headers, nil
	}
	name, value, pattern := strings.ToLower(a["canary-by-header"]), a["canary-by-header-value"], a["canary-by-header-pattern"]
	switch {
	case name != "" && value == "" && pattern != "":
		example, err := exampleValue("header "+name, pattern, true)
		if err != nil {
			return headers, err
		}
		headers[name] = example
	case name != "":
		headers[name] = cmp.Or(value, "always")
	case a["canary-by-cookie"] != "":
		headers["cookie"] = a["canary-by-cookie"] + "=always"
	default:
		return headers, errors.New("no request can select a canary that has only a weight")
	}
	return headers, nil
}
