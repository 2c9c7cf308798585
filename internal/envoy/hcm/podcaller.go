package hcm

import (
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"

	"aether.io/aether/internal/envoy/wire"
)

// CallerKey is the filter state with the SPIFFE ID of a relayed connection's caller.
const CallerKey = "aether.caller"

const certificateKey = "aether.caller_certificate" // the hash of the caller's certificate

// caller holds the format strings that describe a call.
type caller struct{ address, identity, port string }

func (p Pod) caller() caller {
	if p.Relayed {
		return caller{"%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%", "%FILTER_STATE(" + CallerKey + ":PLAIN)%", "%DOWNSTREAM_LOCAL_PORT%"}
	}
	return caller{"%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%", "%DOWNSTREAM_PEER_URI_SAN%", "%REQUESTED_SERVER_NAME%"}
}

// CallerState returns the filter state that carries the result of a TLS handshake through a relay.
func CallerState() []*valuev3.FilterStateValue {
	return []*valuev3.FilterStateValue{
		wire.FilterState(CallerKey, "envoy.string", Pod{}.caller().identity),
		wire.FilterState(certificateKey, "envoy.string", "%DOWNSTREAM_PEER_FINGERPRINT_256%"),
	}
}

// setClientCert sets the header that Envoy itself sets on a connection with mutual TLS.
func (p Pod) setClientCert() *mutationv3.HeaderMutation {
	return set("x-forwarded-client-cert", "By="+p.Identity+";Hash=%FILTER_STATE("+certificateKey+":PLAIN)%;URI="+p.caller().identity, overwrite)
}

// removeClientCert removes the caller's identity header in every spelling that an application may accept.
func removeClientCert() (list []*mutationv3.HeaderMutation) {
	for _, start := range []string{"x-forwarded-", "x-forwarded_", "x_forwarded-", "x_forwarded_"} {
		list = append(list, remove(start+"client-cert"), remove(start+"client_cert"))
	}
	return list
}
