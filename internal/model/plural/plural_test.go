package plural

import "testing"

func TestCount(t *testing.T) {
	for want, got := range map[string]string{
		"0 pods":      Count(0, "pod"),
		"1 proxy":     Count(1, "proxy"),
		"2 proxies":   Count(2, "proxy"),
		"2 Gateways":  Count(2, "Gateway"),
		"2 Ingresses": Count(2, "Ingress"),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
