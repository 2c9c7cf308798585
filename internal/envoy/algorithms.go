package envoy

import tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"

// acceptAllKeys extends Envoy's defaults for a peer whose certificate a user has chosen. With the defaults, a
// P-521 or Ed25519 key fails the handshake, and so does a P-384 key in TLS 1.2.
func acceptAllKeys(p *tlsv3.TlsParameters) {
	p.EcdhCurves = []string{"X25519", "P-256", "P-384", "P-521"}
	p.SignatureAlgorithms = []string{
		"ecdsa_secp256r1_sha256", "rsa_pss_rsae_sha256", "rsa_pkcs1_sha256",
		"ecdsa_secp384r1_sha384", "rsa_pss_rsae_sha384", "rsa_pkcs1_sha384",
		"ecdsa_secp521r1_sha512", "rsa_pss_rsae_sha512", "rsa_pkcs1_sha512",
		"ed25519", "rsa_pkcs1_sha1",
	}
}

// unverifiedCipherSuites are for TLS 1.2 without verification, which is often the only way to reach an old
// appliance. Envoy's defaults come first, then suites without authenticated encryption or forward secrecy.
var unverifiedCipherSuites = []string{
	"[ECDHE-ECDSA-AES128-GCM-SHA256|ECDHE-ECDSA-CHACHA20-POLY1305]", "[ECDHE-RSA-AES128-GCM-SHA256|ECDHE-RSA-CHACHA20-POLY1305]",
	"ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
	"ECDHE-ECDSA-AES128-SHA", "ECDHE-RSA-AES128-SHA", "ECDHE-ECDSA-AES256-SHA", "ECDHE-RSA-AES256-SHA",
	"AES128-GCM-SHA256", "AES256-GCM-SHA384", "AES128-SHA", "AES256-SHA",
}
