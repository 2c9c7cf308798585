package kind

import (
	"slices"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
)

// Protobuf field numbers.
const (
	chainsField    = 3 // Listener.filter_chains
	chainNameField = 7 // FilterChain.name
)

// Listener is a listener whose filter chains stay encoded, because there can be thousands.
type Listener struct {
	*listenerv3.Listener // without filter chains

	Chains [][]byte
}

// ParseListener returns false if the payload is not a listener.
func ParseListener(payload []byte) (Listener, bool) {
	chains, rest := splitField(payload, chainsField)
	l := Listener{Listener: &listenerv3.Listener{}, Chains: chains}
	err := proto.Unmarshal(rest, l.Listener)
	return l, err == nil
}

// Encode is the inverse of [ParseListener].
func (l Listener) Encode() ([]byte, error) {
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(l.Listener)
	for _, chain := range l.Chains {
		payload = protowire.AppendTag(payload, chainsField, protowire.BytesType)
		payload = protowire.AppendBytes(payload, chain)
	}
	return payload, err
}

// ForwardsBytes reports whether no filter chain of a Gateway's listener parses HTTP or terminates TLS.
func (l Listener) ForwardsBytes() bool {
	isProxy := func(f *listenerv3.Filter) bool {
		return slices.Contains(f.GetConfigDiscovery().GetTypeUrls(), envoy.TCPProxyType)
	}
	for _, encoded := range l.Chains {
		var chain listenerv3.FilterChain
		err := proto.Unmarshal(encoded, &chain)
		hasOtherFilter := len(chain.GetFilters()) > 0 && !slices.ContainsFunc(chain.GetFilters(), isProxy)
		if err != nil || hasOtherFilter || chain.GetTransportSocket() != nil {
			return false
		}
	}
	return l.GetDefaultFilterChain() == nil
}

// ChainName returns the name of one of [Listener.Chains].
func ChainName(chain []byte) string {
	names, _ := splitField(chain, chainNameField)
	if len(names) == 0 {
		return ""
	}
	return string(names[0])
}

// splitField separates the values of a length-delimited field from an encoded message. Malformed bytes stay in rest.
func splitField(message []byte, field protowire.Number) (values [][]byte, rest []byte) {
	for len(message) > 0 {
		number, wireType, size := protowire.ConsumeField(message)
		switch {
		case size < 0:
			return values, append(rest, message...)
		case number == field && wireType == protowire.BytesType:
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(field):])
			values = append(values, value)
		default:
			rest = append(rest, message[:size]...)
		}
		message = message[size:]
	}
	return values, rest
}
