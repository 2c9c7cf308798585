package hcm

import (
	"cmp"
	"slices"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// AccessStatsPrefix is the name prefix of the metrics of AccessPolicies.
const AccessStatsPrefix = "aether_access"

// The metrics of denials, and their tags for AccessPolicies. Connections are counted by port only under LivePrefix,
// because a port scan would fill the permanent metrics.
const (
	DeniedTotal  = "denied_total"
	AuditedTotal = "audited_total"

	TagSource          = "source_identity"
	TagDestination     = "destination_identity"
	TagDestinationPort = "destination_port"
	TagProtocol        = "protocol"

	MaxLiveDenials = 2000 // series under LivePrefix in one Envoy
)

// The values of the access log field access_policy. The RBAC filter reports the same ones.
const (
	Allowed = "allowed"
	Denied  = "denied"
)

// The values of the access log fields access_rule and access_audit_rule if no rule of a policy has a name for the case.
const (
	WholePort     = "whole-port"     // the caller may send every request to the port
	OtherRequests = "other-requests" // it may send only other requests
	NoRule        = "none"           // it may send none
)

// ClientUpgradeHeader holds the client's Upgrade header while the AccessPolicies are checked.
const ClientUpgradeHeader = savedPrefix + "upgrade"

// OpenStreams is the gauge, under LivePrefix, of the inbound TCP connections of a node's pods. It has TagPeer for
// the caller, and these tags.
const (
	OpenStreams = "inbound_streams"

	TagNamespace = "namespace"
	TagPod       = "pod"
	TagChain     = "chain"
	TagPort      = "port"

	MaxOpenStreams = 10000 // series in one Envoy
)

const (
	// accessFilter enforces AccessPolicies. The scope of a pod without a policy disables it.
	accessFilter = "aether.access"

	// accessHeader tells the caller's Envoy that a 403 is a denial.
	accessHeader = "x-aether-access"

	// The dynamic metadata in which the RBAC filter reports its decisions.
	rbacMetadata           = "envoy.filters.http.rbac"
	rbacResult, rbacRule   = "enforced_engine_result", "enforced_effective_policy_id"
	auditResult, auditRule = "shadow_engine_result", "shadow_effective_policy_id"

	maxDenialSeries = 200 // per pod, protocol and metric
)

// PrincipalMatcher matches the SPIFFE IDs that a grant allows.
func PrincipalMatcher(g mesh.Grant) *matcherv3.StringMatcher {
	if g.IsPrefix() {
		return &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: g.Principal}}
	}
	return wire.String(g.Principal, false)
}

// decided selects the requests for which accessFilter has reported a result. It is not fooled by the
// application's own 403 responses.
func decided(key, result string, orUndecided bool) *accesslogv3.AccessLogFilter {
	return hasMetadata(rbacMetadata, key, result, orUndecided)
}

func hasMetadata(namespace, key, value string, orMissing bool) *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_MetadataFilter{MetadataFilter: &accesslogv3.MetadataFilter{
		MatchIfKeyNotFound: wrapperspb.Bool(orMissing),
		Matcher: &matcherv3.MetadataMatcher{
			Filter: namespace,
			Path:   []*matcherv3.MetadataMatcher_PathSegment{{Segment: &matcherv3.MetadataMatcher_PathSegment_Key{Key: key}}},
			Value:  &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_StringMatch{StringMatch: wire.String(value, false)}},
		},
	}}}
}

// denialReply replaces the body of a denial with one that names the caller and the port. The filter sets
// its metadata only after the reply. Envoy's only other 403 is for CONNECT, which has no path.
func (p Pod) denialReply() *hcmv3.ResponseMapper {
	decidedBy := func(rule string) string { return "response.code_details.endsWith('[" + rule + "]')" }
	byNoRule := decidedBy(NoRule) + " || " + decidedBy(OtherRequests)
	policy := " AccessPolicy in namespace " + p.Namespace
	text := celFormat(choose(byNoRule, "'no"+policy+" allows'", "'a Deny rule of an"+policy+" forbids'")) +
		" " + p.caller().identity + " to call port " + p.caller().port + " of this " +
		celFormat(choose(decidedBy(NoRule), "'pod'", "'pod with this request'"))
	hasPath := &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_HeaderFilter{HeaderFilter: &accesslogv3.HeaderFilter{
		Header: &routev3.HeaderMatcher{Name: ":path", HeaderMatchSpecifier: &routev3.HeaderMatcher_PresentMatch{PresentMatch: true}},
	}}}
	denial := all(status(accesslogv3.ComparisonFilter_EQ, 403, "aether.local_reply.denied"), hasPath)
	return &hcmv3.ResponseMapper{
		Filter: denial, HeadersToAdd: []*corev3.HeaderValueOption{set(accessHeader, Denied, overwrite).GetAppend()},
		BodyFormatOverride: &corev3.SubstitutionFormatString{Format: &corev3.SubstitutionFormatString_TextFormatSource{TextFormatSource: wire.Text(text)}},
	}
}

// addAccess adds the decisions of the AccessPolicies to the access log of the inbound side, and counts denials.
func (p Pod) addAccess(t *telemetry) {
	t.add("destination_port", "aether.destination.port", p.caller().port)
	add := func(field, format string) {
		if format != "" {
			t.add(field, "aether."+field, format)
		}
	}
	protocol := "tcp"
	if t.tcp {
		add("access_policy", p.Decision)
	} else {
		protocol, t.denied, t.audited = "http", decided(rbacResult, Denied, false), all(decided(auditResult, Denied, false), decided(rbacResult, Allowed, true))
		for field, key := range map[string]string{"access_policy": rbacResult, "access_rule": rbacRule, "access_audit": auditResult, "access_audit_rule": auditRule} {
			add(field, "%DYNAMIC_METADATA("+rbacMetadata+":"+key+")%")
		}
	}
	if p.Decision == Denied {
		// The proxy looks for its missing cluster only after the handshake, so a failed handshake is no denial.
		const noCluster = "NC"
		t.denied = responseFlag(noCluster)
	}
	if p.Audited { // a pooled connection may stay open for the whole audit
		add("access_audit", Denied)
		t.audited = onConnect(true)
	}
	if p.Chain != "" {
		t.streamTags = []*statsv3.Config_Tag{
			tag(TagNamespace, p.Namespace), tag(TagPod, p.Name), tag(TagChain, p.Chain), tag(TagPeer, p.caller().identity), tag(TagPort, p.caller().port),
		}
	}
	t.denialTags = []*statsv3.Config_Tag{
		{Name: TagSource, ValueFormat: p.caller().identity},
		{Name: TagDestination, ValueFormat: p.Identity},
		{Name: "destination_namespace", ValueFormat: p.Namespace},
		{Name: "destination_pod", ValueFormat: p.Name},
		{Name: TagProtocol, ValueFormat: protocol},
	}
	if byPort := append(slices.Clone(t.denialTags), tag(TagDestinationPort, p.caller().port)); t.tcp {
		t.liveDenialTags = byPort
	} else {
		t.denialTags = byPort
	}
}

// denialLoggers returns the loggers that count the selected calls by caller. There are none without a filter.
func (t telemetry) denialLoggers(p *wire.Packer, name string, selected *accesslogv3.AccessLogFilter) []*accesslogv3.AccessLog {
	count := func(filter *accesslogv3.AccessLogFilter, scope *typev3.Scope, tags []*statsv3.Config_Tag) *accesslogv3.AccessLog {
		return logger(p, "envoy.access_loggers.stats", filter, &statsv3.Config{StatsScope: scope, Counters: []*statsv3.Config_Counter{{
			Stat: &statsv3.Config_Stat{Name: name, Tags: tags}, ValueFixed: wrapperspb.UInt64(1),
		}}})
	}
	if selected == nil {
		return nil
	}
	scope := &typev3.Scope{Prefix: cmp.Or(t.denialPrefix, AccessStatsPrefix), EnableEviction: true, MaxCounters: wrapperspb.UInt32(maxDenialSeries)}
	logs := []*accesslogv3.AccessLog{count(selected, scope, t.denialTags)}
	if len(t.liveDenialTags) > 0 {
		live := &typev3.Scope{Prefix: LivePrefix, SharingName: "denials", EnableEviction: true, MaxCounters: wrapperspb.UInt32(MaxLiveDenials)}
		logs = append(logs, count(all(percent(LiveStats, 0), selected), live, t.liveDenialTags))
	}
	return logs
}

// openStreams returns the logger of OpenStreams. Its limit is separate from that of the other live metrics.
func openStreams(tags []*statsv3.Config_Tag) *statsv3.Config {
	m := openGauge(OpenStreams, tags)
	m.StatsScope = &typev3.Scope{Prefix: LivePrefix, SharingName: OpenStreams, EnableEviction: true, MaxGauges: wrapperspb.UInt32(MaxOpenStreams)}
	return m
}
