package cli

import (
	"strings"
	"testing"
)

func TestTraceAppliesClientSettings(t *testing.T) {
	const certificates, proxies = "client-certificates-per-host ", "trusted-proxies-header http://shop.example.com:8080/ -H CF-Connecting-IP:192.0.2.7"
	for args, c := range map[string]struct{ want, not string }{
		certificates + "https://admin.example.com:8443/":                            {"requires a client certificate", "421"},
		certificates + "https://api.example.com:8443/":                              {"optional client certificate", "421"},
		certificates + "https://shop.example.com:8443/":                             {"forward to", "client certificate"},
		certificates + "https://shop.example.com:8443/ -H Host:admin.example.com":   {"421", "forward to"},
		certificates + "http://admin.example.com:8080/a":                            {"https://admin.example.com:8443/a", "forward to"},
		certificates + "http://admin.example.com:8080/.well-known/acme-challenge/a": {"forward to", "308"},
		proxies:                                 {"clients.trustedProxies.cidrs", "trustedHops"},
		proxies + " --client-address 127.0.0.1": {"forward to", "is ignored"},
	} {
		words := strings.Fields(args)
		out, _, err := execute(t, "", append([]string{"trace", words[1], "../../examples/features/" + words[0]}, words[2:]...)...)
		if err != nil || !strings.Contains(out, c.want) || strings.Contains(out, c.not) {
			t.Errorf("%s: got %v, want %q and not %q in:\n%s", args, err, c.want, c.not, out)
		}
	}
}
