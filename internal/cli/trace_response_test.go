package cli

import (
	"strings"
	"testing"
)

// The examples expect the same results from Envoy.
func TestTraceAppliesTrafficSettings(t *testing.T) {
	for path, c := range map[string]struct{ example, want string }{
		"/API/cart/7?page=2": {"rewrites", "/cart/7?page=2\n"},
		"/item/7?size=m":     {"rewrites", "/item.php?id=7&size=m\n"},
		"/static/app.js?v=3": {"rewrites", "/app.js\n"},
		"/tag/red?page=2":    {"rewrites", "http://shop.example.com:8080/search?tag=red&page=2"},
		"/status":            {"direct-response", "the directResponse of a TrafficPolicy"},
		"//Metrics":          {"direct-response", "404"},
		"/":                  {"backend-tls", "without verifying its certificate"},
	} {
		out, _, err := execute(t, "", "trace", "http://shop.example.com:8080"+path, "../../examples/features/traffic-"+c.example)
		if _, result, _ := strings.Cut(out, "\nResult"); !strings.Contains(result, c.want) {
			t.Errorf("%s: the result lacks %q (error %v):\n%s", path, c.want, err, out)
		}
	}
}
