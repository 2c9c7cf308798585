package hcm

import (
	"fmt"
	"net/netip"
	"slices"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	customv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/original_ip_detection/custom_header/v3"
	xffv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/original_ip_detection/xff/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// TrustedProxies limits forwarding headers to some peers. A connection manager cannot check its peer, so the
// listener must give all other peers one with [Config.Untrusted] (ADR 0043).
type TrustedProxies struct {
	Restricted bool     // false leaves the decision to Config.TrustedHops
	CIDRs      []string // the trusted peers
	Header     string   // in lower case; holds the client address in place of X-Forwarded-For

	AddressOnly bool // the host, port and scheme that the proxies report are discarded
	ReplaceHost bool // routes may use [ForwardedHost] as the Host
}

func (t TrustedProxies) check() error {
	for _, cidr := range t.CIDRs {
		if _, err := netip.ParsePrefix(cidr); err != nil {
			return fmt.Errorf("GatewayParameters clients.trustedProxies.cidrs: %w", err)
		}
	}
	if t.Header == "" {
		return nil
	}
	return checkHeaderNames("clients.trustedProxies.addressHeader", t.Header)
}

// Excludes reports whether a peer needs [Config.Untrusted].
func (t TrustedProxies) Excludes(peer netip.Addr) bool {
	return t.Restricted && !slices.ContainsFunc(wire.Prefixes(t.CIDRs), func(p netip.Prefix) bool { return p.Contains(peer) })
}

// addressSource is the place from which a connection manager takes the client address.
type addressSource uint8

const (
	fromPeer   addressSource = iota
	fromHeader               // TrustedProxies.Header
	fromHops                 // a fixed position in X-Forwarded-For
	fromRanges               // the last entry of X-Forwarded-For that is not a trusted proxy
)

func (c Config) addressSource() addressSource {
	switch {
	case c.Untrusted, c.Proxies.Restricted && len(c.Proxies.CIDRs) == 0:
		return fromPeer
	case c.Proxies.Header != "":
		return fromHeader
	case c.TrustedHops > 0:
		return fromHops
	case c.Proxies.Restricted:
		return fromRanges
	}
	return fromPeer
}

// Distrust returns the condition under which the peer's forwarding headers are removed, as the end of a
// sentence. It returns "" if they are trusted.
func (c Config) Distrust() string {
	switch {
	case c.addressSource() != fromPeer:
		return ""
	case c.Proxies.Restricted:
		return "unless the peer is in GatewayParameters clients.trustedProxies.cidrs"
	}
	return "while GatewayParameters clients.trustedHops is 0"
}

// configureClientAddress tells Envoy where to find the client address. Without a valid one, it uses the peer's.
func (c Config) configureClientAddress(m *hcmv3.HttpConnectionManager) error {
	var p wire.Packer
	detect := func(name string, config wire.Message) {
		m.UseRemoteAddress = wrapperspb.Bool(false)
		m.OriginalIpDetectionExtensions = append(m.OriginalIpDetectionExtensions, p.Extension("envoy.http.original_ip_detection."+name, config))
	}
	switch c.addressSource() { // earlyMutation has appended the peer, which is therefore hop 1
	case fromPeer:
		if c.Direct {
			m.XffNumTrustedHops = 1
		}
	case fromHops:
		m.XffNumTrustedHops = c.TrustedHops + 1
	case fromHeader:
		detect("custom_header", &customv3.CustomHeaderConfig{HeaderName: ClientAddressHeader})
	case fromRanges:
		trusted := wire.Ranges(wire.WithMapped(wire.Prefixes(c.Proxies.CIDRs)))
		detect("xff", &xffv3.XffConfig{XffTrustedCidrs: &xffv3.XffTrustedCidrs{Cidrs: trusted}, SkipXffAppend: wrapperspb.Bool(true)})
	}
	if c.stopsAtInvalidEntry() { // after an entry such as 999.0.0.1, use the address that the peer reports
		detect("xff", &xffv3.XffConfig{XffNumTrustedHops: 1, SkipXffAppend: wrapperspb.Bool(true)})
	}
	return p.Err()
}

// prepareClientAddress returns the mutations that put the client address in a form that Envoy can parse.
func (c Config) prepareClientAddress() []*mutationv3.HeaderMutation {
	newID := remove("x-request-id") // with a detection extension, Envoy would keep the client's
	switch c.addressSource() {
	case fromHops:
		return []*mutationv3.HeaderMutation{removePorts(forwardedFor, c.portsToRemove())}
	case fromRanges:
		list := []*mutationv3.HeaderMutation{newID, shortenForwardedFor(), removePorts(forwardedFor, c.portsToRemove())}
		if c.stopsAtInvalidEntry() {
			list = append(list, closeLastGap(), dropInvalidEntries())
		}
		return list
	case fromHeader:
		value := requestHeader(c.Proxies.Header)
		last := choose(value+".contains(',')", extract(value, `[\w:.\[\]]*$`, `\0`), value)
		return []*mutationv3.HeaderMutation{newID, set(ClientAddressHeader, celFormat(last), add), removePorts(ClientAddressHeader, 1)}
	default:
		return nil
	}
}

// SetsClientAddress reports whether routes can match the client address in [ClientAddressHeader]. With a detection
// extension, Envoy does not set that header.
func (c Config) SetsClientAddress() bool {
	return c.addressSource() == fromPeer || c.addressSource() == fromHops
}
