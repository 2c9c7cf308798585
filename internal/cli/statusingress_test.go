package cli

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/process/inspect"
)

func TestIgnoredSettingsAndOtherClassesAreNotProblems(t *testing.T) {
	ingress := func(name, kind, status, reason string) inspect.StatusDocument {
		const text = `{"parents": [{"parentRef": {"name": "web"}, "conditions": [{"type": %q, "status": %q, "reason": %q, "message": "why"}]}]}`
		return inspect.StatusDocument{Kind: "Ingress", Namespace: "shop", Name: name, Status: fmt.Appendf(nil, text, kind, status, reason)}
	}
	f := findings{settled: true, idle: []string{"Ingress/shop/other"}, docs: []inspect.StatusDocument{
		ingress("closed", "PartiallyInvalid", "True", "UnsupportedSetting"), ingress("served", "config.aether.io/Effective", "False", "SettingIgnored"),
	}}.withIngressNotes()
	if got := f.problemLines(); len(got) != 1 || !strings.HasPrefix(got[0], "Ingress/shop/closed: ") {
		t.Errorf("problems: %q", got)
	}
	if got := f.ignoredLines(); len(got) != 2 || got[0] != "Ingress/shop/served: SettingIgnored: why" || !strings.HasPrefix(got[1], "Ingress/shop/other: has no effect: no IngressClass") {
		t.Errorf("ignored: %q", got)
	}
}
