package envoy

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
)

// Validate returns an *InvalidError, without an Origin, if the TLS settings are invalid.
func (t UpstreamTLS) Validate() error { return within("TLS", t.check()) }

func (t UpstreamTLS) check() error {
	if err := checkServerName(t.ServerName); err != nil {
		return within(fmt.Sprintf("server name %q", t.ServerName), err)
	}
	if len(t.Names) == 0 {
		return invalid("names", "at least one subject alternative name is required")
	}
	for _, n := range t.Names {
		if err := n.check(); err != nil {
			return within(fmt.Sprintf("name %q", n.Value), err)
		}
	}
	if (t.Trust == "") == (t.TrustFile == "") {
		return invalid("trust", "exactly one of a CA secret and a CA file is required")
	}
	for _, secret := range []string{t.Trust, t.Certificate} {
		if secret == "" {
			continue
		}
		if err := check.Name(secret); err != nil {
			return within(fmt.Sprintf("secret %q", secret), err)
		}
	}
	if strings.ContainsAny(t.TrustFile, "\x00\r\n") {
		return invalid("trust file", "path must not contain a line break or NUL")
	}
	return nil
}

// checkServerName validates an SNI value. RFC 6066 allows neither IP addresses nor wildcards.
func checkServerName(host string) error {
	if _, err := netip.ParseAddr(host); err == nil || strings.HasPrefix(host, anyHost) {
		return errors.New("must be a hostname, not an IP address or a wildcard")
	}
	return check.Host(host)
}

func (n SubjectName) check() error {
	if !n.URI {
		if n.Value == anyHost {
			return errors.New("* is not allowed because it matches every name")
		}
		return check.Host(n.Value)
	}
	if u, err := url.Parse(n.Value); err != nil || u.Scheme == "" || strings.ContainsAny(n.Value, "\x00\r\n") {
		return errors.New("must be a URI with a scheme")
	}
	return nil
}

// transportSocket configures TLS to the endpoints. The CA bundle and the client certificate are
// delivered over SDS, so rotating them neither replaces the cluster nor closes its connections.
func (t UpstreamTLS) transportSocket(p Protocol) (*corev3.TransportSocket, error) {
	common := t.commonContext(p)
	acceptAllKeys(common.GetTlsParams())
	if t.OmitSNI {
		t.ServerName = ""
	}
	var packer wire.Packer
	socket := packer.TransportSocket("envoy.transport_sockets.tls", &tlsv3.UpstreamTlsContext{CommonTlsContext: common, Sni: t.ServerName})
	return socket, packer.Err()
}

// protocolContext returns the TLS versions and the ALPN for a backend.
func protocolContext(p Protocol) *tlsv3.CommonTlsContext {
	common := &tlsv3.CommonTlsContext{
		TlsParams: &tlsv3.TlsParameters{
			TlsMinimumProtocolVersion: tlsv3.TlsParameters_TLSv1_2,
			TlsMaximumProtocolVersion: tlsv3.TlsParameters_TLSv1_3, // Envoy's default maximum for upstream connections is 1.2
		},
	}
	switch p {
	case HTTP1:
		common.AlpnProtocols = []string{"http/1.1"}
	case HTTP2:
		common.AlpnProtocols = []string{"h2"}
	case TCP: // the application protocol is unknown
	}
	return common
}

func (t UpstreamTLS) commonContext(p Protocol) *tlsv3.CommonTlsContext {
	common := protocolContext(p)
	validation := &tlsv3.CertificateValidationContext{}
	for _, n := range t.Names {
		validation.MatchTypedSubjectAltNames = append(validation.MatchTypedSubjectAltNames, n.matcher())
	}
	if t.Trust != "" {
		common.ValidationContextType = &tlsv3.CommonTlsContext_CombinedValidationContext{
			CombinedValidationContext: &tlsv3.CommonTlsContext_CombinedCertificateValidationContext{
				DefaultValidationContext:         validation,
				ValidationContextSdsSecretConfig: &tlsv3.SdsSecretConfig{Name: t.Trust, SdsConfig: wire.ADS(secretWait)},
			},
		}
	} else {
		validation.TrustedCa = &corev3.DataSource{Specifier: &corev3.DataSource_Filename{Filename: t.TrustFile}}
		common.ValidationContextType = &tlsv3.CommonTlsContext_ValidationContext{ValidationContext: validation}
	}
	if t.Certificate != "" {
		common.TlsCertificateSdsSecretConfigs = []*tlsv3.SdsSecretConfig{{Name: t.Certificate, SdsConfig: wire.ADS(secretWait)}}
	}
	return common
}

// matcher returns the SAN matcher for n. Envoy's exact DNS match handles a wildcard in the
// certificate, but compares a configured wildcard literally. A configured wildcard therefore needs a
// suffix match.
func (n SubjectName) matcher() *tlsv3.SubjectAltNameMatcher {
	m := &tlsv3.SubjectAltNameMatcher{SanType: tlsv3.SubjectAltNameMatcher_DNS, Matcher: wire.String(n.Value, false)}
	suffix, wildcard := strings.CutPrefix(n.Value, anyHost)
	switch {
	case n.URI:
		m.SanType = tlsv3.SubjectAltNameMatcher_URI
	case wildcard:
		m.Matcher = &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Suffix{Suffix: suffix}, IgnoreCase: true}
	}
	return m
}
