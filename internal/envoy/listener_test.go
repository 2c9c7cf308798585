package envoy_test

import (
	"strings"
	"testing"

	"aether.io/aether/internal/envoy"
)

func TestListenerSecuritySettingsValidation(t *testing.T) {
	secret := []string{"ns/cert"}
	for name, tc := range map[string]struct {
		listener envoy.Listener
		want     string // substring of the expected error; empty if valid
	}{
		"clients and trusted peers":                 {envoy.Listener{ProxyProtocol: envoy.ProxyProtocol{Mode: envoy.ProxyRequire, Trusted: []string{"10.0.0.0/8"}}, Chains: []envoy.Chain{{Name: "t", Secrets: secret, Clients: envoy.ClientCertificates{Trust: "ns/x"}}}}, ""},
		"client verification without TLS":           {chainOf(envoy.Chain{Name: "t", Clients: envoy.ClientCertificates{Trust: "ns/x"}}), "TLS: a certificate is required"},
		"a minimum version without TLS":             {chainOf(envoy.Chain{Name: "t", MinTLS13: true}), "TLS: a certificate is required"},
		"optional client verification without a CA": {chainOf(envoy.Chain{Name: "t", Secrets: secret, Clients: envoy.ClientCertificates{Optional: true}}), "trust: CA certificates are required"},
		"a trust name with a space":                 {chainOf(envoy.Chain{Name: "t", Secrets: secret, Clients: envoy.ClientCertificates{Trust: "a b"}}), "trust: must not contain spaces"},
		"an invalid port":                           {chainOf(envoy.Chain{Name: "t", Port: 70000}), "port: 70000 is not a valid port"},
		"trusted peers with the PROXY protocol off": {envoy.Listener{ProxyProtocol: envoy.ProxyProtocol{Trusted: []string{"10.0.0.0/8"}}, Chains: []envoy.Chain{{Name: "t"}}}, "PROXY protocol: trusted peers require"},
		"an invalid mode":                           {envoy.Listener{ProxyProtocol: envoy.ProxyProtocol{Mode: 9}, Chains: []envoy.Chain{{Name: "t"}}}, "PROXY protocol: mode 9"},
		"an invalid CIDR":                           {envoy.Listener{ProxyProtocol: envoy.ProxyProtocol{Mode: envoy.ProxyAccept, Trusted: []string{"10.0.0.0"}}, Chains: []envoy.Chain{{Name: "t"}}}, "PROXY protocol: "},
	} {
		l := tc.listener
		l.Name, l.Address, l.Port = "ns/gw/443", "0.0.0.0", 443
		err := l.Validate()
		if tc.want == "" {
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if _, err := l.Resource(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %s", name, err, tc.want)
		}
	}
}
