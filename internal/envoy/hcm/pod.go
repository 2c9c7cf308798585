package hcm

import (
	"path"
	"time"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"

	"aether.io/aether/internal/envoy/wire"
)

// ClusterService is the key, in a cluster's EndpointMetadata namespace, of its Service's hostname.
const ClusterService = "service"

// The filter state from which Envoy takes the network namespace and the client certificate of an upstream
// connection.
const (
	NetnsKey  = "envoy.network.upstream_bind_override.network_namespace"
	SecretKey = "envoy.tls.certificate_mappers.on_demand_secret" //nolint:gosec // the name of a key
)

// PoolKey returns filter state that upstream connections read. It must be hashable, which makes it part
// of the connection pool's key. Otherwise pods would use each other's connections and identities.
func PoolKey(key, format string) *valuev3.FilterStateValue {
	v := wire.FilterState(key, "envoy.hashable_string", format)
	v.SharedWithUpstream = valuev3.FilterStateValue_ONCE
	return v
}

// Pod describes one direction of the traffic of a pod in the mesh. Its strings become part of Envoy
// format strings, so they must not contain "%".
type Pod struct {
	Namespace, Name string
	Identity        string // SPIFFE ID
	Inbound         bool
	Egress          bool   // outbound only: the destination is outside the cluster
	Relayed         bool   // inbound only: the connection has no TLS, because it comes through the pod's relay
	PeerWindow      uint32 // inbound only: the flow control window of an HTTP/2 stream, in bytes
	Scope           string // inbound and egress HTTP only: the name of the route scope
	Decision        string // inbound and egress TCP only: Allowed, Denied, or empty if no policy decides
	Audited         bool   // inbound and egress TCP only: policies in audit mode would deny the connections
	Chain           string // inbound TCP only: the filter chain under which OpenStreams counts the connections; empty omits them
	AccessLog       string // path of the JSON Lines access log; empty disables the file logger
	Collector       bool   // export access logs and traces to wire.CollectorCluster

	ClientAge time.Duration // after which the outbound side drains a connection; 0 selects the default
}

// Direction returns "inbound" or "outbound".
func (p Pod) Direction() string {
	if p.Inbound {
		return "inbound"
	}
	return "outbound"
}

// ConnectionLogs returns the access loggers for a TCP proxy. The proxy must also log when it has connected.
func (p Pod) ConnectionLogs() ([]*accesslogv3.AccessLog, error) {
	t := p.telemetry(true)
	t.addCloseReason()
	return t.accessLogs()
}

// telemetry reports the pod's ServiceAccount as the OpenTelemetry service. Only the outbound side knows
// the names of both pods, so only it records per-pod metrics.
func (p Pod) telemetry(tcp bool) telemetry {
	t := telemetry{
		key: p.Namespace, tcp: tcp, inbound: p.Inbound, file: p.AccessLog, collector: p.Collector,
		service: path.Base(p.Identity), namespace: p.Namespace, logName: "mesh", spanName: "%REQ(:METHOD)% " + p.Direction(),
	}
	t.addCommon()
	t.add("direction", "aether.direction", p.Direction())
	t.add("client_address", "client.address", p.caller().address)
	side := func(side, field, format string) { t.add(side+"_"+field, "aether."+side+"."+field, format) }
	if p.Inbound {
		side("source", "identity", p.caller().identity)
		side("destination", "identity", p.Identity)
		side("destination", "namespace", p.Namespace)
		side("destination", "pod", p.Name)
		p.addAccess(&t)
		if tcp && p.Decision != Denied || !tcp && p.Relayed {
			t.undeliveredTags = p.undeliveredTags()
		}
		return t
	}
	side("source", "identity", p.Identity)
	side("source", "namespace", p.Namespace)
	side("source", "pod", p.Name)
	side("destination", "address", "%DOWNSTREAM_LOCAL_ADDRESS%")
	t.live = clientTags(p.Namespace, t.service)
	if p.Egress {
		p.addEgress(&t)
		return t
	}
	side("destination", "identity", "%UPSTREAM_PEER_URI_SAN%")
	side("destination", "namespace", endpointNamespace)
	side("destination", "pod", endpointPod)
	side("destination", "service", "%CLUSTER_METADATA("+EndpointMetadata+":"+ClusterService+")%")
	t.podTags = append([]*statsv3.Config_Tag{
		{Name: "source_pod", ValueFormat: p.Name}, {Name: "source_namespace", ValueFormat: p.Namespace},
	}, destinationTags()...)
	return t
}
