package ingress

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSelectedIngressesAndControllersGetOneVerdict(t *testing.T) {
	c := config(t)
	c.Ingresses = only("plain", "quiet", "closed")
	plain := oneIngress("plain", nil, "/a")
	input := configMap + "{}\n" + plain + oneIngress("stays", nil, "/b") + oneIngress("quiet", map[string]string{"enable-access-log": "false"}, "/c") +
		oneIngress("closed", map[string]string{"configuration-snippet": "if ($request_uri ~ debug) { return 403; }"}, "/d")
	verdicts := func(input string) (list []string) {
		result, _ := convert(t, c, input)
		for _, s := range result {
			if s.Verdict != "" {
				list = append(list, s.Subject+" "+string(s.Verdict))
			}
		}
		return list
	}
	got := verdicts(input)
	want := []string{"Ingress/shop/closed unsupported", "Ingress/shop/plain identical", "Ingress/shop/quiet different"}
	if len(got) == 0 || !strings.HasPrefix(got[0], "ConfigMap/") || !cmp.Equal(want, got[1:]) {
		t.Errorf("got %q, want the controller and %q", got, want)
	}
	c.Ingresses = nil
	if diff := cmp.Diff([]string{"Ingress/shop/plain unsupported"}, verdicts(plain+plain)); diff != "" {
		t.Errorf("with a duplicate (-want +got):\n%s", diff)
	}
}
