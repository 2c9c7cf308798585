package nginx

import (
	"fmt"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestFirewallSettings(t *testing.T) {
	type settings = map[string]string
	const enable, snippet, rules = "enable-modsecurity", "modsecurity-snippet", "enable-owasp-core-rules"
	global := settings{enable: "true", "enable-owasp-modsecurity-crs": "true", snippet: "SecRuleEngine On\nSecRuleRemoveById 1"}
	for name, c := range map[string]struct {
		keys, annotations settings
		want              string
	}{
		"the default only detects":         {nil, settings{enable: "true", rules: "true"}, "Audit []"},
		"the engine has no rules":          {nil, settings{enable: "true"}, "none"},
		"the rules have no engine":         {nil, settings{rules: "true"}, "none"},
		"nothing can be enforced":          {nil, settings{snippet: "SecRuleEngine On"}, "503"},
		"a snippet includes the rules":     {nil, settings{enable: "true", snippet: "Include /etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf"}, "Audit []"},
		"the keys are the default":         {global, nil, "Enforce [{1 0}]"},
		"a snippet adds to the global one": {global, settings{snippet: "SecRuleRemoveById 2"}, "Enforce [{1 0} {2 0}]"},
		"global rules stay loaded":         {global, settings{rules: "false"}, "Enforce [{1 0}]"},
		"an Ingress opts out":              {global, settings{enable: "false"}, "none"},
		"a snippet opts out":               {global, settings{snippet: "SecRuleEngine Off"}, "none"},
		"a custom rule":                    {global, settings{snippet: "SecRule ARGS a deny"}, "503"},
		"a global custom rule":             {settings{enable: "true", snippet: "SecRule ARGS a deny"}, nil, "503"},
	} {
		o, class := &networkingv1.Ingress{}, &expansion.Class{Spec: ReadConfigMap(c.keys, nil).Ingress}
		for short, value := range c.annotations {
			o.Annotations = put(o.Annotations, DefaultPrefix+"/"+short, value)
		}
		in, got := Read(o, class, condition.Problem{}), "none"
		if in.denied || class.Spec.CommonSnippet == ClosingDirective+"\n" {
			got = "503"
		} else if in.firewall != nil {
			got = fmt.Sprintf("%s %v", in.firewall.Mode, in.firewall.ExcludedRules)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s; findings: %v", name, got, c.want, in.findings)
		}
	}
}
