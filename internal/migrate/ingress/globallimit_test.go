package ingress

import (
	"fmt"
	"testing"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

func TestGlobalLimitsBecomeSharedLimits(t *testing.T) {
	for name, c := range map[string]struct{ limit, window, key, exempt, want, note string }{
		"by address":       {"100", "1m", "", "", "100/Minute 100 ClientAddress", "before v1.12"},
		"by header":        {"7", "5m", "${http_x_api_key}", "", "84/Hour 7 Headerx-api-key", "without the header"},
		"constant key":     {"20", "10s", "all", "", "2/Second 20 ", "sliding window"},
		"rounded":          {"1", "7h", "$remote_addr", "", "4/Day 1 ClientAddress", "sliding window"},
		"exempt addresses": {"1", "1s", "", "10.0.0.0/8", "1/Second 1 ClientAddress", "cannot exempt"},
		"combined key":     {"1", "1s", "$remote_addr$host", "", "", "its key must be"},
		"invalid window":   {"1", "60", "", "", "", "not a duration"},
		"invalid limit":    {"many", "1m", "", "", "", "not a positive number"},
		"no window":        {"1", "", "", "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, out := convert(t, config(t), oneIngress("web", map[string]string{
				"global-rate-limit": c.limit, "global-rate-limit-window": c.window, "global-rate-limit-key": c.key, "global-rate-limit-ignored-cidrs": c.exempt,
			}, "/"))
			got := ""
			for _, d := range load(t, out, 1000) {
				p, _ := d.Object.(*trafficv1.TrafficPolicy)
				for _, l := range deref(p).Spec.RateLimits {
					if l.Shared {
						got += fmt.Sprintf("%d/%s %d %s%s", l.Requests, l.Unit, deref(l.Burst), deref(l.Per), deref(l.Header))
					}
				}
			}
			if got != c.want {
				t.Errorf("got the limit %q, want %q:\n%s", got, c.want, out)
			}
			expect(t, out, []string{c.note}, nil)
		})
	}
}
