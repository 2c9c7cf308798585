package hcm

import (
	"fmt"
	"slices"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/set_filter_state/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	earlyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"

	"aether.io/aether/internal/envoy/wire"
)

// EgressStatsPrefix is the name prefix of the metrics of EgressPolicies.
const EgressStatsPrefix = "aether_egress"

// EgressHostHeader holds the hostname of a request to an outside destination, without port and final dot. It is
// absent if the request names none. Envoy both matches and dials this value, so the two cannot differ.
const EgressHostHeader = "x-aether-egress-host"

const (
	// egressHostKey is the filter state with the hostname of an outside destination, or else its address.
	egressHostKey = "aether.egress.host"
	// dynamicHostKey is the filter state with the name that a dynamic forward proxy dials.
	dynamicHostKey = "envoy.upstream.dynamic_host"

	egressHost = "%FILTER_STATE(" + egressHostKey + ":PLAIN)%"
	egressPort = "%DOWNSTREAM_LOCAL_PORT%"
)

// hostname returns a format string for the DNS name in a CEL value, which may end in a dot and a port. It is empty
// for an address and for all other text, so a client cannot write arbitrary bytes to logs and metrics.
func hostname(value string) string {
	wellFormed := matches(value, `^([-\w]+\.)*[-\w]*[A-Za-z][-\w]*\.?(:\d*)?$`) + " && size(" + value + ") <= 260"
	return celFormat(choose(wellFormed, extract(value, `^[-\w.]*[-\w]`, `\0`), unchanged))
}

// hostState returns the filter state for the last of some format strings that is not empty.
func hostState(key string, formats ...string) (state []*valuev3.FilterStateValue) {
	for _, format := range formats {
		v := wire.FilterState(key, "envoy.string", format)
		v.SkipIfEmpty, v.GetFormatString().OmitEmptyValues = true, true
		state = append(state, v)
	}
	return state
}

// EgressState returns the filter state that names the destination of a TCP connection in logs and metrics: the
// SNI, or else name unless it is empty, or else the address.
func EgressState(name string) []*valuev3.FilterStateValue {
	formats := []string{"%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%", hostname("connection.requested_server_name")}
	if name != "" {
		formats[0] = name
	}
	return hostState(egressHostKey, formats...)
}

// EgressFilter returns the connection manager for requests to outside destinations. It starts no traces, because
// their headers would leave the cluster.
func (p Pod) EgressFilter() (*listenerv3.Filter, error) {
	var pack wire.Packer
	var err error
	m, untraced := meshManager(&pack, "egress"), p
	untraced.Collector = false
	m.AccessLog, err = p.telemetry(false).accessLogs()
	pack.Check(err)
	m.EarlyHeaderMutationExtensions = []*corev3.TypedExtensionConfig{pack.Extension("envoy.http.early_header_mutation.header_mutation", &earlyv3.HeaderMutation{
		Mutations: slices.Concat(untraced.earlyMutations(), []*mutationv3.HeaderMutation{
			set(ScopeHeader, p.Scope, overwrite), remove(EgressHostHeader),
			// The authority of CONNECT names the target of a proxy, and not the destination of the connection.
			set(EgressHostHeader, hostname(choose("request.method == 'CONNECT'", unchanged, "request.host")), add),
		}),
	})}
	const name = "%REQ(" + EgressHostHeader + ")%"
	state := append(hostState(egressHostKey, "%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%", name), hostState(dynamicHostKey, name)...)
	m.HttpFilters = append([]*hcmv3.HttpFilter{httpFilter(&pack, "aether.host", &statev3.Config{OnRequestHeaders: state})}, untraced.httpFilters(&pack)...)
	m.RouteSpecifier = &hcmv3.HttpConnectionManager_ScopedRoutes{ScopedRoutes: scopedRoutes("")}
	m.LocalReplyConfig.Mappers = append(m.LocalReplyConfig.Mappers, &hcmv3.ResponseMapper{
		Filter: status(accesslogv3.ComparisonFilter_EQ, 403, "aether.local_reply.denied"),
		BodyFormatOverride: &corev3.SubstitutionFormatString{Format: &corev3.SubstitutionFormatString_TextFormatSource{
			TextFormatSource: wire.Text("no EgressPolicy in namespace " + p.Namespace + " allows pod " + p.Name + " to reach port " + egressPort + " of " + egressHost),
		}},
	})
	p.limitClientAge(m)
	return pack.Filter(managerFilter, m), pack.Err()
}

// addEgress describes an outside destination and the decision of the EgressPolicies, and counts denials.
func (p Pod) addEgress(t *telemetry) {
	t.add("destination_host", "aether.destination.host", egressHost)
	t.add("destination_port", "aether.destination.port", egressPort)
	decision, protocol := p.Decision, "tcp"
	t.live.plain = tag(TagPlain, "-")
	t.live.outside = []*statsv3.Config_Tag{tag(TagHost, egressHost), tag(TagPort, egressPort)}
	switch {
	case !t.tcp:
		protocol = "http"
		decision = celFormat(fmt.Sprintf("{'%[1]s': '%[1]s', '%[2]s': '%[2]s'}[xds.route_name]", Allowed, Denied)) // other routes yield no value
		t.denied = satisfies(&t.packer, "xds.route_name == '"+Denied+"'")
		t.live.plain = tag(TagPlain, "%UPSTREAM_PROTOCOL%")
	case p.Audited: // as in 0.3.0, because Envoy drains a chain that changes
		t.add("egress_audit", "aether.egress_audit", Denied)
		t.audited, t.live.outside = anyOf(onConnect(true), neverConnected()), append(t.live.outside, tag(TagRoute, AuditedRoute))
	case p.Decision == Denied:
		t.denied, t.live.outside = onConnect(false), append(t.live.outside, tag(TagRoute, Denied))
	}
	if decision != "" {
		t.add("egress_policy", "aether.egress_policy", decision)
	}
	tags := []*statsv3.Config_Tag{
		tag("source_namespace", p.Namespace), tag("source_pod", p.Name), tag("destination_host", egressHost), tag("destination_port", egressPort),
	}
	t.podTags = append(slices.Clone(tags), tag("cluster", "%UPSTREAM_CLUSTER%"))
	t.denialPrefix, t.denialTags = EgressStatsPrefix, append(slices.Clone(tags), tag("protocol", protocol))
}
