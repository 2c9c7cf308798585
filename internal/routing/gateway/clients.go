package gateway

import (
	"strings"
	"time"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// Clients holds a Gateway's settings for downstream connections.
type Clients struct {
	TrustedHops    uint32
	ProxyProtocol  envoy.ProxyProtocol
	Connections    uint32 // maximum concurrent connections per listener; zero means no limit
	MinTLS13       bool
	MaxTLS12       bool
	Curves         []string
	CipherSuites   []string
	HTTP3          bool // requested; see [Gateway.HTTP3Ports]
	Keepalive      wire.Keepalive
	HTTP           hcm.Settings
	Verified       VerifiedHosts
	UDPIdleTimeout time.Duration
}

// readClients converts an effective client policy.
func readClients(p *configv1.ClientPolicy) Clients {
	out := Clients{
		TrustedHops:    uint32(max(*p.TrustedHops, 0)),
		Connections:    uint32(max(*p.ConnectionLimit, 0)),
		MinTLS13:       *p.TLS.MinVersion == configv1.TLS13,
		MaxTLS12:       *p.TLS.MaxVersion == configv1.TLS12,
		HTTP3:          *p.HTTP3.Enabled,
		Keepalive:      readKeepalive(p.TCPKeepalive),
		HTTP:           readHTTP(p),
		Verified:       readVerifiedHosts(p.TLS.ClientCertificates),
		UDPIdleTimeout: time.Duration(max(*p.UDPIdleTimeoutSeconds, 0)) * time.Second,
	}
	for _, suite := range p.TLS.CipherSuites {
		out.CipherSuites = append(out.CipherSuites, string(suite))
	}
	for _, curve := range p.TLS.Curves {
		out.Curves = append(out.Curves, string(curve))
	}
	switch *p.ProxyProtocol.Mode {
	case configv1.ProxyProtocolAccept:
		out.ProxyProtocol.Mode = envoy.ProxyAccept
	case configv1.ProxyProtocolRequire:
		out.ProxyProtocol.Mode = envoy.ProxyRequire
	case configv1.ProxyProtocolOff:
		return out
	}
	for _, cidr := range p.ProxyProtocol.TrustedCIDRs {
		out.ProxyProtocol.Trusted = append(out.ProxyProtocol.Trusted, string(cidr))
	}
	return out
}

func readLogged(p *configv1.GatewayAccessLogs) hcm.LoggedHeaders {
	if p == nil {
		return hcm.LoggedHeaders{}
	}
	return hcm.LoggedHeaders{Request: lowerCase(p.RequestHeaders), Response: lowerCase(p.ResponseHeaders)}
}

func lowerCase[T ~string](values []T) (list []string) {
	for _, v := range values {
		list = append(list, strings.ToLower(string(v)))
	}
	return list
}

func readHTTP(p *configv1.ClientPolicy) hcm.Settings {
	timeout := func(seconds int32) time.Duration {
		if seconds == 0 {
			return wire.Never
		}
		return time.Duration(seconds) * time.Second
	}
	out := hcm.Settings{
		MaxHeaders:        wire.HeaderLimit(*p.MaxHeadersKiB),
		Upgrades:          p.Upgrades,
		AnyUpgrade:        *p.AllowAnyUpgrade,
		DestinationPort:   *p.ProxyProtocol.UseDestinationPort && *p.ProxyProtocol.Mode != configv1.ProxyProtocolOff,
		IdleTimeout:       timeout(*p.IdleTimeoutSeconds),
		StreamIdleTimeout: timeout(*p.StreamIdleTimeoutSeconds),
		MergeSlashes:      *p.MergeSlashes,
		JoinedHeaders:     lowerCase(p.JoinHeaders),
		ResetInvalid:      *p.OnInvalidMessage == configv1.TerminateStream,
		Windows:           readWindows(p.HTTP2),
	}
	if t := p.TrustedProxies; t != nil {
		out.Proxies = hcm.TrustedProxies{
			Restricted: true, CIDRs: lowerCase(t.CIDRs), Header: strings.ToLower(string(t.AddressHeader)),
			AddressOnly: t.AddressOnly, ReplaceHost: t.ReplaceHost,
		}
	}
	for _, h := range p.TLS.ClientCertificateHeaders {
		out.CertificateHeaders = append(out.CertificateHeaders, hcm.CertificateHeader{Name: strings.ToLower(string(h.Name)), Detail: string(h.From)})
	}
	switch *p.HeadersWithUnderscores {
	case configv1.UnderscoresDrop:
		out.Underscores = hcm.DropUnderscores
	case configv1.UnderscoresAllow:
		out.Underscores = hcm.AllowUnderscores
	case configv1.UnderscoresReject:
		out.Underscores = hcm.RejectUnderscores
	}
	return out
}
