package ingress

import (
	"strings"
	"testing"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
)

func TestPathsShareOnePolicyForTheirLimits(t *testing.T) {
	for name, settings := range map[string]map[string]string{
		"connections with rewrites": {"limit-connections": "1", "rewrite-target": "/$2"},
		"rate with rewrites":        {"limit-rpm": "1", "rewrite-target": "/$2"},
		"rate with equal rules":     {"limit-rpm": "1", "use-regex": "true"},
	} {
		t.Run(name, func(t *testing.T) {
			_, got := convert(t, config(t), oneIngress("web", settings, "/a(/|$)(.*)", "/b(/|$)(.*)"))
			limited := 0
			for _, d := range load(t, got, 1000) {
				p, is := d.Object.(*trafficv1.TrafficPolicy)
				if !is {
					continue
				}
				if hasLimits(&p.Spec) {
					limited++
				}
				for _, target := range p.Spec.TargetRefs {
					if !p.Spec.Merge || hasLimits(&p.Spec) != (target.SectionName == nil) {
						t.Errorf("%s must merge, and only the limits may target a whole route:\n%s", d.Key, got)
					}
				}
			}
			if limited != 1 {
				t.Errorf("%d policies have limits:\n%s", limited, got)
			}
			expect(t, got, []string{"also apply to these rules: default"}, []string{"lower the limits"})
		})
	}
}

func TestLimitOfTooManyRoutesIsReported(t *testing.T) {
	input := oneIngress("web", map[string]string{"limit-connections": "1"}, "/")
	_, host, _ := strings.Cut(input, "  rules:\n")
	for n := range maxTargets {
		name := migrate.Numbered("other", n+1)
		input += strings.NewReplacer("shop", name, "web-0", name).Replace(host)
	}
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"lower the limits"}, nil)
}

func TestLostErrorPageOfALimitIsReported(t *testing.T) {
	for codes, want := range map[string]bool{"503": true, "429,503": false, "404": false} {
		settings := map[string]string{"limit-rps": "1", "custom-http-errors": codes, "default-backend": "pages"}
		_, got := convert(t, config(t), oneIngress("web", settings, "/"))
		if strings.Contains(got, "loses the error page for 503") != want {
			t.Errorf("%s: the warning must be present: %t\n%s", codes, want, got)
		}
	}
}
