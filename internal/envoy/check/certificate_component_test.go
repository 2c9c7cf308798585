//go:build component

package check

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"aether.io/aether/test/framework/programs"
)

// listenerCerts is a listener's key pair, with optional CA certificates for client verification.
type listenerCerts struct {
	name                   string
	cert, key, authorities []byte
}

// envoyError validates the certificates with Envoy and returns its error output, or "" on success.
func envoyError(t *testing.T, all ...listenerCerts) string {
	t.Helper()
	binary := programs.Envoy(t)
	type object = map[string]any
	inline := func(data []byte) object { return object{"inline_string": string(data)} }
	var chains []any
	for i, s := range all {
		common := object{"tls_certificates": []any{object{"certificate_chain": inline(s.cert), "private_key": inline(s.key)}}}
		if s.authorities != nil {
			common["validation_context"] = object{"trusted_ca": inline(s.authorities)}
		}
		chains = append(chains, object{
			"filter_chain_match": object{"destination_port": i + 1},
			"filters":            []any{object{"name": "e", "typed_config": object{"@type": "type.googleapis.com/envoy.extensions.filters.network.echo.v3.Echo"}}},
			"transport_socket": object{"name": "t", "typed_config": object{
				"@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext", "common_tls_context": common,
			}},
		})
	}
	config, err := json.Marshal(object{"static_resources": object{"listeners": []any{object{
		"name": "l", "address": object{"socket_address": object{"address": "127.0.0.1", "port_value": 1}}, "filter_chains": chains,
	}}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "c.json")
	if err := os.WriteFile(file, config, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(binary, "--mode", "validate", "-c", file, "-l", "critical").CombinedOutput()
	if err == nil {
		return ""
	}
	return string(out)
}

// A certificate that Envoy cannot load makes it reject the listener's next update, so one Secret could
// block changes for everyone who shares the port.
func TestEnvoyLoadsAllValidatedCertificates(t *testing.T) {
	plainCert, plainKey := certCases()[0].pair()
	var all []listenerCerts
	for _, o := range certCases() {
		cert, key := o.pair()
		if _, _, err := KeyPair(cert, key); err == nil {
			all = append(all, listenerCerts{o.name, cert, key, nil})
		} else if o.wantErr != "" && envoyError(t, listenerCerts{o.name, cert, key, nil}) == "" {
			t.Errorf("%s: Envoy accepts the certificate, but KeyPair rejects it: %v", o.name, err)
		}
		if _, err := CABundle(cert); err == nil {
			all = append(all, listenerCerts{o.name + ", as a CA", plainCert, plainKey, cert})
		}
	}
	if len(all) < 60 {
		t.Fatalf("only %d certificates pass validation, want at least 60", len(all))
	}
	if envoyError(t, all...) == "" {
		return
	}
	for _, s := range all {
		if output := envoyError(t, s); output != "" {
			t.Errorf("%s: %s", s.name, output)
		}
	}
}
