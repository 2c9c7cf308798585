package envoygateway

import (
	"strings"
	"testing"
)

func TestCoraza(t *testing.T) {
	const rules = `"Include @coraza.conf", "Include @crs-setup.conf", "Include @owasp_crs/*.conf"`
	dynamic := func(more string) string {
		return "dynamicModule: [{name: composer, filterName: coraza-waf, config: {directives: [" + rules + ", " + more + "]}}]"
	}
	wasm := func(image string) string {
		return "wasm: [{code: {image: {url: " + image + "}}, config: {default_directives: a, directives_map: {a: [" + rules + "]}}}]"
	}
	for spec, want := range map[string]string{
		dynamic("SecRuleEngine On, SecRuleRemoveById 942100"): "firewall:{mode:Enforce,excludedRules:[{id:942100}]}",
		dynamic("Include /etc/own.conf"):                      denial,
		wasm("example.com/coraza-proxy-wasm"):                 "firewall:{mode:Audit}",
		wasm("example.com/other"):                             denial,
	} {
		got := convert(t, shop+manifest("EnvoyExtensionPolicy", "shop/e", onRoute+spec))
		if !strings.Contains(got, want) || strings.Contains(got, "error: ") != (want == denial) {
			t.Errorf("%s: want %s in:\n%s", spec, want, got)
		}
	}
}
