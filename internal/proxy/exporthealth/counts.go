package exporthealth

import (
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
)

// filter selects the Envoy statistics that read needs.
const filter = `^cluster\.aether-otel(-metrics)?\.(upstream_(cx|rq)_|endpoint\.|http2\.keepalive_timeout|ssl\.|client_ssl_socket_factory\.)` +
	`|^access_logs\.open_telemetry_access_log\..*\.logs_dropped$`

// Indexes into counts.
const (
	succeeded     = iota // requests
	errored              // requests with an error response or a failed connection
	timedOut             // requests and keepalive pings
	unresolved           // requests for which the cluster had no address
	overflowed           // requests dropped by a circuit breaker
	droppedLogs          // log records
	connectFailed        // connections, for any reason, including the TLS failures below
	caMissing
	untrusted // the certificate has the wrong issuer or dates
	wrongName
	tlsFailed      // for any other reason
	protocolError  // the peer does not speak HTTP/2
	closedByRemote // with requests in progress
	numCounts
)

// counts holds the export results of one Envoy cluster.
type counts [numCounts]uint64

// read extracts one cluster's counts from Envoy's statistics.
func read(stats map[string]uint64, cluster string) counts {
	prefix := "cluster." + cluster + "."
	c := counts{
		timedOut:       stats[prefix+"upstream_rq_max_duration_reached"] + stats[prefix+"upstream_rq_timeout"] + stats[prefix+"http2.keepalive_timeout"],
		unresolved:     stats[prefix+"upstream_cx_none_healthy"],
		overflowed:     stats[prefix+"upstream_rq_pending_overflow"] + stats[prefix+"upstream_rq_active_overflow"],
		connectFailed:  stats[prefix+"upstream_cx_connect_fail"],
		caMissing:      stats[prefix+"client_ssl_socket_factory.upstream_context_secrets_not_ready"],
		untrusted:      stats[prefix+"ssl.fail_verify_error"] + stats[prefix+"ssl.fail_verify_cert_hash"],
		wrongName:      stats[prefix+"ssl.fail_verify_san"],
		tlsFailed:      stats[prefix+"ssl.connection_error"],
		protocolError:  stats[prefix+"upstream_cx_protocol_error"],
		closedByRemote: stats[prefix+"upstream_cx_destroy_remote_with_active_rq"],
	}
	for name, n := range stats {
		switch endpoint := strings.HasPrefix(name, prefix+"endpoint."); {
		case endpoint && strings.HasSuffix(name, ".rq_success"):
			c[succeeded] += n
		case endpoint && strings.HasSuffix(name, ".rq_error"):
			c[errored] += n
		case strings.HasPrefix(name, "access_logs.") && cluster == logsAndTracesCluster:
			c[droppedLogs] += n
		}
	}
	return c
}

// since returns the increase over an earlier reading. A counter that decreased was reset, by an
// Envoy restart or a new collector address, so its whole value is new.
func (c counts) since(before counts) counts {
	for i, n := range before {
		if c[i] >= n {
			c[i] -= n
		}
	}
	return c
}

func (c counts) plus(d counts) counts {
	for i, n := range d {
		c[i] += n
	}
	return c
}

// outcome classifies the exports of one polling interval. When outcomes are combined, the highest wins.
type outcome uint8

const (
	idle outcome = iota // no export finished
	good
	bad
)

// toleratedOneIn allows one request in ten to fail, as a few do when a collector restarts.
const toleratedOneIn = 10

func (c counts) outcome() outcome {
	failed := c[errored] + c[timedOut] + c[unresolved] + c[overflowed]
	switch {
	case failed*toleratedOneIn > c[succeeded]+failed:
		return bad
	case failed == 0 && c[droppedLogs] > 0: // gRPC errors such as PermissionDenied count as HTTP successes
		return bad
	case c[succeeded] > 0:
		return good
	}
	return idle
}

// cause returns the most specific explanation for the failures.
func (c counts) cause() fleet.Cause {
	onlyOverflow := c[overflowed] > 0 && c[succeeded] == 0 && c[closedByRemote] == 0 && c[errored] <= c[overflowed]
	for _, rule := range []struct {
		applies      bool
		reason, text string
	}{
		{c[caMissing] > 0, configv1.MeshConfigReasonCollectorCAMissing, "no CA certificates are available to verify the collector"},
		{c[wrongName] > 0, configv1.MeshConfigReasonCollectorNotVerified, "the collector's certificate is for a different name"},
		{c[untrusted] > 0, configv1.MeshConfigReasonCollectorNotVerified, "the collector's certificate is untrusted, expired or not yet valid"},
		{c[tlsFailed] > 0, configv1.MeshConfigReasonCollectorNotVerified, "the TLS handshake with the collector failed"},
		{c[unresolved] > 0, configv1.MeshConfigReasonCollectorUnreachable, "the collector's name does not resolve"},
		{c[connectFailed] > 0, configv1.MeshConfigReasonCollectorUnreachable, "cannot connect to the collector"},
		{c[protocolError] > 0, configv1.MeshConfigReasonCollectorRefuses, "the collector does not serve OTLP over gRPC"},
		{c[timedOut] > 0 || onlyOverflow, configv1.MeshConfigReasonCollectorNotAnswering, "the collector does not respond in time"},
		{c[overflowed] > 0 && c[succeeded] > 0, configv1.MeshConfigReasonCollectorOverloaded, "the collector cannot keep up, so some telemetry is dropped"},
		{c[closedByRemote] > 0, configv1.MeshConfigReasonCollectorRefuses, "the collector closes connections without responding; it may require TLS"},
	} {
		if rule.applies {
			return fleet.Cause{Reason: rule.reason, Text: rule.text}
		}
	}
	return fleet.Cause{Reason: configv1.MeshConfigReasonCollectorRefuses, Text: "the collector returns errors"}
}
