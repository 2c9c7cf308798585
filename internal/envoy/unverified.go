package envoy

import (
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"

	"aether.io/aether/internal/envoy/wire"
)

// ServerName is the SNI for TLS without verification. It may be empty.
type ServerName string

// Validate returns an error unless the name is empty or a hostname.
func (n ServerName) Validate() error {
	if n == "" {
		return nil
	}
	return checkServerName(string(n))
}

// unverifiedSocket returns TLS settings that accept any certificate.
func (c Cluster) unverifiedSocket() (*corev3.TransportSocket, error) {
	m := &tlsv3.UpstreamTlsContext{CommonTlsContext: protocolContext(c.Protocol), Sni: string(c.Tuning.ServerName)}
	acceptAllKeys(m.GetCommonTlsContext().GetTlsParams())
	m.CommonTlsContext.TlsParams.CipherSuites = unverifiedCipherSuites
	if m.GetSni() == "" && checkServerName(c.External.Host) == nil {
		m.Sni = c.External.Host
	}
	if c.Certificate != "" {
		m.CommonTlsContext.TlsCertificateSdsSecretConfigs = []*tlsv3.SdsSecretConfig{{Name: c.Certificate, SdsConfig: wire.ADS(secretWait)}}
	}
	var packer wire.Packer
	socket := packer.TransportSocket("envoy.transport_sockets.tls", m)
	return socket, packer.Err()
}
