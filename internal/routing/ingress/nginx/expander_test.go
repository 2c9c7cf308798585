package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// expand returns the rules and findings of an Ingress with one path and one annotation.
func expand(path, annotation, value string) (rules []expansion.Rule, findings []condition.Problem) {
	const host = "h.test"
	o := &networkingv1.Ingress{}
	o.Namespace, o.Name, o.Annotations = "shop", "web", map[string]string{DefaultPrefix + "/" + annotation: value}
	o.Spec.Rules = []networkingv1.IngressRule{{Host: host}}
	o.Spec.Rules[0].HTTP = &networkingv1.HTTPIngressRuleValue{Paths: []networkingv1.HTTPIngressPath{{
		Path: path, Backend: networkingv1.IngressBackend{Service: &networkingv1.IngressServiceBackend{Name: "web", Port: networkingv1.ServiceBackendPort{Number: 80}}},
	}}}
	in := Read(o, &expansion.Class{}, condition.Problem{})
	server := Merge(host, []*Ingress{in})
	e := NewExpander(in, expansion.Env{
		Exists: func(key.Name) bool { return true }, Serves: func(expansion.Backend) bool { return true }, HasTLSPolicy: func(expansion.Backend) bool { return false },
		Port:      func(expansion.Backend) (int32, condition.Problem) { return 80, condition.Problem{} },
		Headers:   func(key.Name) (map[string]string, error) { return nil, errors.New("does not exist") },
		CAProblem: func(key.Name) string { return "" }, ResponseHeadersKiB: func() uint32 { return 60 },
		RequestBuffer: func() uint64 { return 1 << 20 },
	}, Servers{
		Server:    func(name string) *Server { return map[string]*Server{host: server}[name] },
		Locations: func(string) Locations { return AllLocations(host, server, []*Ingress{in}) },
	})
	for _, h := range e.Hosts() {
		rules = append(rules, e.Rules(expansion.Site{Host: h.Name})...)
	}
	return rules, e.Findings()
}

func isUnavailable(r expansion.Rule) bool { return r.Direct != nil && r.Direct.Status == 503 }

func isUnsupported(p condition.Problem) bool { return p.Reason == report.ReasonUnsupportedSetting }

func FuzzEveryUnavailablePathHasAFinding(f *testing.F) {
	for _, name := range annotationNames() {
		for _, value := range []string{"", "true", "-1", "$", "/$9?$", "99999999999999999999m", "a b\n\x00é", "http://[", "}"} {
			f.Add("/a(.*)", name, value)
		}
	}
	for _, snippet := range []string{
		"if () { }", "if ($) { return; }", "location { }", "location ~ ( { deny all; }", "rewrite ^ '' last;", "rewrite ^(.*)$ $1 last;", "rewrite ^ ? break;", "set $ 1;",
		`more_set_headers "" -s;`, "expires '';", "limit_except GET { }", "add_header '' '';", "proxy_set_header Host $1;", `return 301 "";`, "} } server {", "'",
		"location = /a { rewrite ^ /a last; }", "if ($uri ~ (?<a>.)) { return 302 http://$a/; }",
	} {
		f.Add("/", "configuration-snippet", snippet)
		f.Add("/a/", "server-snippet", snippet)
	}
	f.Fuzz(func(t *testing.T, path, annotation, value string) {
		rules, findings := expand("/"+strings.TrimPrefix(path, "/"), annotation, value)
		if slices.ContainsFunc(rules, isUnavailable) && !slices.ContainsFunc(findings, isUnsupported) && !strings.Contains(value, "503") {
			t.Errorf("a rule answers 503, but the findings are %v", findings)
		}
	})
}

func TestSnippetsPastALimitFailClosed(t *testing.T) {
	var conditions strings.Builder
	for i := range 40 {
		fmt.Fprintf(&conditions, "if ($http_x%d) { set $v%[1]d 1; }\n", i)
	}
	for want, snippet := range map[string]string{"too many conditions": conditions.String(), "the limit is 65536": strings.Repeat("deny 10.0.0.1;", 5000)} {
		rules, findings := expand("/", "configuration-snippet", snippet)
		if len(rules) != 1 || !isUnavailable(rules[0]) || !strings.Contains(fmt.Sprint(findings), want) {
			t.Errorf("%d rules and the findings %v, want one 503 and %q", len(rules), findings, want)
		}
	}
}
