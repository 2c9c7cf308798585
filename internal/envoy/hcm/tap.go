package hcm

import (
	"slices"
	"strings"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	grpclogv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/grpc/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/set_filter_state/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	tracingv3 "github.com/envoyproxy/go-control-plane/envoy/type/tracing/v3"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// TapLog is the name of the gRPC access log behind "aetherctl tap" (ADR 0057), and of the only custom tag of its
// entries. The tag has one line for each of TapFields.
const TapLog = "tap"

// The fields of TapLog that are not tags of the live metrics.
const (
	TapChain    = "chain"    // gateway only: the name of the filter chain, which starts with namespace/name/
	TapSecret   = "secret"   // mesh only: the name of the caller's certificate, which ends with its SPIFFE ID
	TapMethod   = "method"   // the entry's own field has no custom methods
	TapEndpoint = "endpoint" // an address and a port
	TapTarget   = "target"   // the authority, a space and the path before the route's rewrite; missing on most other routes

	TapFirewall         = "firewall"
	TapFirewallRules    = "firewall_rules"
	TapFirewallSkipped  = "firewall_skipped"
	TapProcessorSkipped = "processor_skipped"
)

const (
	// noStatus is above every status, so the logger selects nothing while TapMinStatus is not set.
	noStatus = 1000

	// targetFilter saves the authority and the path, which Envoy rewrites in place. Routes with a rewrite enable it.
	targetFilter = "aether.target"
)

// TapFields returns the fields of TapLog in their order. A controller and a proxy may differ in version, so new
// fields must be appended.
func TapFields() []string {
	return []string{
		TapChain, TapSecret, TagRoute, TagCluster, TagCode, TagGRPC, TagFlags, TagTLS, TagMesh, TagPlain, TapMethod, TapEndpoint, TagDetails, TapTarget, TagAccess,
		TagAddress, TagTargetPort, TagNamespace, TagPod, TagVersion, TagPeerFailure, TapFirewall, TapFirewallRules,
		TapFirewallSkipped, TapProcessorSkipped,
	}
}

// tapLogger returns the logger of TapLog. Like those of callLogger, its settings must not name the caller.
func (l liveTags) tapLogger(p *wire.Packer) *accesslogv3.AccessLog {
	formats := map[string]string{
		TapMethod: "%REQ(:METHOD)%", TapEndpoint: "%UPSTREAM_REMOTE_ADDRESS%", TapFirewall: firewallResult, TapFirewallRules: firewallRules,
		TapFirewallSkipped: stage.Firewall.FailedOpen(), TapProcessorSkipped: stage.Process.FailedOpen(),
		TapTarget: "%FILTER_STATE(" + targetFilter + ":PLAIN)%", l.tapCaller.GetName(): l.tapCaller.GetValueFormat(),
	}
	for _, t := range slices.Concat(routeTags(), l.result(), endpointTags(), reasonTags(responseDetails)) {
		formats[t.GetName()] = t.GetValueFormat()
	}
	lines := TapFields()
	for i, name := range lines {
		lines[i] = formats[name]
	}
	common := localLog(TapLog)
	common.CustomTags = []*tracingv3.CustomTag{customTag(TapLog, strings.Join(lines, "\n"))}
	return logger(p, "envoy.access_loggers.http_grpc", status(accesslogv3.ComparisonFilter_GE, noStatus, TapMinStatus), &grpclogv3.HttpGrpcAccessLogConfig{CommonConfig: common})
}

// saveTarget returns targetFilter.
func saveTarget(p *wire.Packer) *hcmv3.HttpFilter {
	state := wire.FilterState(targetFilter, "envoy.string", "%REQ(:AUTHORITY)% %PATH(NQ:PATH)%")
	return httpFilter(p, targetFilter, &statev3.Config{OnRequestHeaders: []*valuev3.FilterStateValue{state}})
}

// SaveTarget makes a route with a rewrite keep the client's authority and path for TapLog.
func SaveTarget(p *wire.Packer, m *routev3.Route) {
	wire.ConfigureFilter(m, targetFilter, p.Pack(&routev3.FilterConfig{Config: &anypb.Any{}})) // empty settings enable a filter
}
