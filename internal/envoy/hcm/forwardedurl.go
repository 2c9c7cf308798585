package hcm

import (
	"regexp"
	"strconv"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
)

const (
	// ForwardedHost is the header with the host that the client has asked for. Every request has it before routing.
	ForwardedHost = "x-forwarded-host"
	forwardedPort = "x-forwarded-port"

	// ForwardedHostname is the format string for [ForwardedHost] without its port.
	ForwardedHostname = `%CEL(re.extract(request.headers['` + ForwardedHost + `'], r'^(?:\[.*\]|[^:]*)', r'\0'))%`

	// leadingHost captures a hostname or an address with its optional port.
	leadingHost  = `^((?:[\w.-]+|\[[\w:.]+\])(?::\d+)?)`
	firstOfHosts = leadingHost + ` *,`

	httpsPort = 443
)

// setForwardedURL returns the mutations that describe the client's URL, unless a trusted proxy has done so.
func (c Config) setForwardedURL() []*mutationv3.HeaderMutation {
	trusted := c.addressSource() != fromPeer
	action := add // the client's values are already removed
	if trusted || c.usesDestinationPort() {
		action = ifAbsent
	}
	list := []*mutationv3.HeaderMutation{set(ForwardedHost, authority, action)}
	if trusted && c.Proxies.ReplaceHost {
		list = append(list, keepFirstHost())
	}
	list = append(list, c.applyDestinationPort()...)
	if c.Port != 0 {
		list = append(list, set(forwardedPort, strconv.FormatUint(uint64(c.Port), 10), action))
	}
	return list
}

// keepFirstHost reduces ForwardedHost to its first entry. If that is not a host, the request's own replaces it.
func keepFirstHost() *mutationv3.HeaderMutation {
	hosts := requestHeader(ForwardedHost)
	first := choose(matches(hosts, firstOfHosts), extract(hosts, leadingHost, `\1`), "request.host")
	return set(ForwardedHost, celFormat(choose(matches(hosts, leadingHost+"$"), unchanged, first)), overwrite)
}

// FirstHost predicts [ForwardedHost] for [TrustedProxies.ReplaceHost], given its values and the request's own host.
func FirstHost(hosts, own string) string {
	match := regexp.MustCompile(firstOfHosts).FindStringSubmatch(hosts + ",")
	if match == nil {
		return own
	}
	return match[1]
}

func (c Config) usesDestinationPort() bool { return c.DestinationPort && !c.Direct && !c.QUIC }

// applyDestinationPort returns the mutations for the destination port of a PROXY header. Without such a header, the
// destination is the port that Envoy has bound, which clients do not know. CEL can read the ports as text only from headers.
func (c Config) applyDestinationPort() []*mutationv3.HeaderMutation {
	if !c.usesDestinationPort() {
		return nil
	}
	const bound, destination = envoyHeaders + "aether-bound", envoyHeaders + "aether-port"
	port := requestHeader(destination)
	reported := port + " != " + requestHeader(bound)
	list := []*mutationv3.HeaderMutation{
		set(bound, "%DOWNSTREAM_DIRECT_LOCAL_PORT%", add),
		set(destination, "%DOWNSTREAM_LOCAL_PORT%", add),
		set(forwardedPort, celFormat(choose(reported, port, unchanged)), ifAbsent),
	}
	if c.addressSource() != fromPeer { // forwardProto does not replace the value of a trusted proxy
		secure := "destination.port == " + strconv.Itoa(httpsPort) + " && " + reported
		list = append(list, set(forwardedProto, celFormat(choose(secure, "'https'", unchanged)), overwrite))
	}
	return append(list, remove(bound), remove(destination))
}

func (c Config) forwardProto() *hcmv3.ForwardProtoConfig {
	if !c.usesDestinationPort() {
		return nil
	}
	return &hcmv3.ForwardProtoConfig{HttpsDestinationPorts: []uint32{httpsPort}}
}
