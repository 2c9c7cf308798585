package hcm

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"

	"aether.io/aether/internal/envoy/wire"
)

// telemetry describes the access logs, spans and per-pod metrics of one connection manager or TCP proxy.
type telemetry struct {
	key       string // suffix of the runtime keys
	tcp       bool   // connections are logged instead of requests
	inbound   bool   // the destination's side of a request in the mesh
	file      string // path of the JSON Lines access log; empty disables it
	collector bool   // export to wire.CollectorCluster instead of the file
	nginx     bool   // nginxLogFilter applies

	service, namespace string // the OpenTelemetry service
	logName, spanName  string
	logBody            string // format string of a log record's body

	fields     map[string]string     // format strings of the file log
	attributes map[string]string     // format strings of log records and spans
	headers    map[string]string     // format strings of log records only
	podTags    []*statsv3.Config_Tag // none disables per-pod metrics
	live       liveTags

	// unsampled selects further requests that are logged like failures.
	unsampled []*accesslogv3.AccessLogFilter

	denied       *accesslogv3.AccessLogFilter // selects the denials of policies; nil if there can be none
	audited      *accesslogv3.AccessLogFilter // selects the calls that audit mode would deny; nil if there can be none
	streamTags   []*statsv3.Config_Tag        // none disables OpenStreams
	denialTags   []*statsv3.Config_Tag
	denialPrefix string      // name prefix of the denial metrics; defaults to AccessStatsPrefix
	packer       wire.Packer // has packed the filters above

	liveDenialTags  []*statsv3.Config_Tag // none disables the copies of the denial metrics under LivePrefix
	undeliveredTags []*statsv3.Config_Tag // none disables LiveUndelivered
}

func (c Config) telemetry() telemetry { return c.gatewayTelemetry(false) }

// gatewayTelemetry reports the table's Gateway as the OpenTelemetry service.
func (c Config) gatewayTelemetry(tcp bool) telemetry {
	namespace, name, _ := strings.Cut(c.Table, "/")
	name, _, _ = strings.Cut(name, "/")
	t := telemetry{
		key: c.Table, tcp: tcp, file: c.AccessLog, collector: c.Collector, nginx: c.IngressNginx,
		service: name, namespace: namespace, logName: c.Table, spanName: "%REQ(:METHOD)% %ROUTE_NAME%",
		live: gatewayTags(namespace, name),
		podTags: slices.Concat(
			[]*statsv3.Config_Tag{{Name: "source_pod", ValueFormat: "%CEL(xds.node.id)%"}},
			destinationTags(),
			[]*statsv3.Config_Tag{{Name: "table", ValueFormat: c.Table}},
		),
	}
	t.addCommon()
	t.addHeaders(c.Logged)
	if !tcp {
		t.addInspections()
	}
	t.add("table", "aether.table", c.Table)
	t.add("client_address", "client.address", "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%")
	t.add("tls_version", "tls.protocol.version", "%DOWNSTREAM_TLS_VERSION%")
	t.add("tls_server_name", "tls.client.server_name", "%REQUESTED_SERVER_NAME%")
	t.attributes["network.peer.address"] = "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%"
	if c.Port != 0 {
		t.attributes["server.port"] = strconv.FormatUint(uint64(c.Port), 10)
	}
	return t
}

// add adds a value to the file log as field, and to log records and spans as attribute. Attribute names
// follow the OpenTelemetry semantic conventions where possible. Envoy exports all attributes as strings.
func (t telemetry) add(field, attribute, format string) {
	t.fields[field], t.attributes[attribute] = format, format
}

// addCommon starts the fields and attributes with those that gateways and the mesh share.
func (t *telemetry) addCommon() {
	t.fields, t.attributes = map[string]string{"time": "%START_TIME%"}, map[string]string{}
	t.add("duration_ms", "aether.duration_ms", "%DURATION%")
	t.add("flags", "envoy.response_flags", "%RESPONSE_FLAGS%")
	t.add("upstream_cluster", "envoy.upstream_cluster", "%UPSTREAM_CLUSTER%")
	t.add("upstream_host", "envoy.upstream_host", "%UPSTREAM_HOST%")
	t.add("upstream_failure", "envoy.upstream_failure", "%UPSTREAM_TRANSPORT_FAILURE_REASON%")
	if t.tcp {
		t.logBody = "TCP %DOWNSTREAM_LOCAL_ADDRESS% %RESPONSE_FLAGS%"
		t.add("protocol", "network.transport", "tcp")
		t.add("bytes_received", "aether.bytes_received", "%BYTES_RECEIVED%")
		t.add("bytes_sent", "aether.bytes_sent", "%BYTES_SENT%")
		return
	}
	t.logBody = "%REQ(:METHOD)% " + t.requestPath() + " %RESPONSE_CODE%"
	t.add("route", "aether.route", "%ROUTE_NAME%")
	t.add("method", "http.request.method", "%REQ(:METHOD)%")
	t.add("host", "server.address", "%REQ(:AUTHORITY)%")
	t.add("path", "url.path", t.requestPath())
	t.add("status", "http.response.status_code", "%RESPONSE_CODE%")
	t.add("grpc_status", "rpc.response.status_code", "%GRPC_STATUS(SNAKE_STRING)%")
	t.add("details", "envoy.response_code_detail", "%RESPONSE_CODE_DETAILS%")
	t.add("bytes_received", "http.request.body.size", "%BYTES_RECEIVED%")
	t.add("bytes_sent", "http.response.body.size", "%BYTES_SENT%")
	t.add("request_id", "aether.request_id", "%REQ(X-REQUEST-ID)%")
	t.add("user_agent", "user_agent.original", "%REQ(USER-AGENT)%")
	t.fields["protocol"] = "%PROTOCOL%"
	maps.Copy(t.attributes, map[string]string{
		"url.scheme": "%REQ(:SCHEME)%", "network.protocol.name": "http", "network.protocol.version": protocolVersion,
	})
}

// requestPath formats the path without the query string, which often contains secrets. The inbound side of the
// mesh rewrites no path, so an x-envoy-original-path header there comes from the caller, and must not be logged.
func (t telemetry) requestPath() string {
	if t.inbound {
		return "%PATH(NQ:PATH)%"
	}
	return "%PATH(NQ:ORIG_OR_PATH)%"
}

// protocolVersion formats the HTTP version without the "HTTP/" prefix, as the semantic conventions
// require.
const protocolVersion = `%CEL(request.protocol == 'HTTP/2' ? '2' : request.protocol == 'HTTP/3' ? '3' : request.protocol == 'HTTP/1.0' ? '1.0' : '1.1')%`

// addCloseReason logs why Envoy itself has ended a TCP stream, for which it sets no response flag.
func (t *telemetry) addCloseReason() {
	t.add("close_reason", "envoy.local_close_reason", "%DOWNSTREAM_LOCAL_CLOSE_REASON%")
}
