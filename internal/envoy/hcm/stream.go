package hcm

import (
	"cmp"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"

	"aether.io/aether/internal/envoy/check"
)

// StreamClientKey is the filter state in which the filter chain of a TCP proxy stores the client's address.
// Only the chain knows whether the address in a PROXY header is trusted.
const StreamClientKey = "aether.client_address"

// Stream describes the telemetry of a Gateway's TCP or UDP proxy.
type Stream struct {
	Table     string
	Route     string // TCP only: <kind>/<namespace>/<name>
	Port      uint32 // port that clients connect to
	AccessLog string // path of the JSON Lines access log; empty disables the file logger
	Collector bool   // export access logs to wire.CollectorCluster
}

// Validate returns an error unless the names are safe in format strings.
func (s Stream) Validate() error {
	return cmp.Or(check.Within("table", check.Table(s.Table)), check.Within("route", check.Table(cmp.Or(s.Route, s.Table))))
}

// StatPrefix returns the listener's name in metrics.
func (s Stream) StatPrefix() string { return statPrefix(s.Table) }

func (s Stream) telemetry() telemetry {
	return Config{Table: s.Table, Port: s.Port, AccessLog: s.AccessLog, Collector: s.Collector}.gatewayTelemetry(true)
}

// ConnectionLogs returns the access loggers of a TCP proxy, which must also log when it has connected.
func (s Stream) ConnectionLogs() ([]*accesslogv3.AccessLog, error) {
	t := s.telemetry()
	t.addCloseReason()
	t.add("route", "aether.route", s.Route)
	t.add("client_address", "client.address", "%FILTER_STATE("+StreamClientKey+":PLAIN)%")
	t.logBody = "TCP " + s.Route + " %RESPONSE_FLAGS%"
	t.live.plain = tag(TagPlain, "%UPSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%") // known only after Envoy has connected
	return t.accessLogs()
}

// SessionLogs returns the access loggers of a UDP proxy.
func (s Stream) SessionLogs() ([]*accesslogv3.AccessLog, error) {
	t := s.telemetry()
	t.add("protocol", "network.transport", "udp")
	for _, name := range []string{"bytes_received", "bytes_sent", "datagrams_received", "datagrams_sent"} {
		t.add(name, "aether."+name, "%DYNAMIC_METADATA(udp.proxy.session:"+name+")%")
	}
	t.logBody = "UDP %UPSTREAM_HOST%"
	t.podTags, t.live = nil, liveTags{}
	return t.accessLogs()
}
