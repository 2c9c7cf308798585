package hcm

import (
	"strconv"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	statsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/access_loggers/stats/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// AccessStatsPrefix is the name prefix of the metrics of AccessPolicies.
const AccessStatsPrefix = "aether_access"

// The values of the access log field access_policy. The RBAC filter reports the same ones.
const (
	Allowed = "allowed"
	Denied  = "denied"
)

const (
	// accessFilter enforces AccessPolicies. Its rules are in the pod's route scope, so a change applies to
	// the next request and closes no connection. The scope of a pod without a policy disables the filter.
	accessFilter = "aether.access"

	// The dynamic metadata in which the RBAC filter reports its decision.
	rbacMetadata = "envoy.filters.http.rbac"
	rbacResult   = "enforced_engine_result"

	maxDenialSeries = 200 // per pod and protocol
)

// PrincipalMatcher matches the SPIFFE IDs that a grant allows.
func PrincipalMatcher(g mesh.Grant) *matcherv3.StringMatcher {
	if g.IsPrefix() {
		return &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: g.Principal}}
	}
	return wire.String(g.Principal, false)
}

// accessRules allows the requests that match a grant. Each principal has one policy for connections with
// mutual TLS, whose SNI is the port that Envoy dials, and one for relayed connections.
func accessRules(grants []mesh.Grant) *rbacv3.RBACPerRoute {
	policies := map[string]*rbacconfigv3.Policy{}
	for _, g := range grants {
		allow := func(name string, caller *rbacconfigv3.Principal, port *rbacconfigv3.Permission) {
			if g.Port == 0 {
				port = &rbacconfigv3.Permission{Rule: &rbacconfigv3.Permission_Any{Any: true}}
			}
			if policies[name] == nil {
				policies[name] = &rbacconfigv3.Policy{Principals: []*rbacconfigv3.Principal{caller}}
			}
			policies[name].Permissions = append(policies[name].Permissions, port)
		}
		allow(g.Principal,
			&rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_Authenticated_{
				Authenticated: &rbacconfigv3.Principal_Authenticated{PrincipalName: PrincipalMatcher(g)},
			}},
			&rbacconfigv3.Permission{Rule: &rbacconfigv3.Permission_RequestedServerName{RequestedServerName: wire.String(strconv.Itoa(int(g.Port)), false)}})
		allow(g.Principal+" relayed",
			&rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_FilterState{FilterState: &matcherv3.FilterStateMatcher{
				Key: CallerKey, Matcher: &matcherv3.FilterStateMatcher_StringMatch{StringMatch: PrincipalMatcher(g)},
			}}},
			&rbacconfigv3.Permission{Rule: &rbacconfigv3.Permission_DestinationPort{DestinationPort: g.Port}})
	}
	return &rbacv3.RBACPerRoute{Rbac: &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{Action: rbacconfigv3.RBAC_ALLOW, Policies: policies}}}
}

// deniedRequest selects the requests that accessFilter denied, and not the application's own 403 responses.
func deniedRequest() *accesslogv3.AccessLogFilter {
	return &accesslogv3.AccessLogFilter{FilterSpecifier: &accesslogv3.AccessLogFilter_MetadataFilter{MetadataFilter: &accesslogv3.MetadataFilter{
		MatchIfKeyNotFound: wrapperspb.Bool(false),
		Matcher: &matcherv3.MetadataMatcher{
			Filter: rbacMetadata,
			Path:   []*matcherv3.MetadataMatcher_PathSegment{{Segment: &matcherv3.MetadataMatcher_PathSegment_Key{Key: rbacResult}}},
			Value:  &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_StringMatch{StringMatch: wire.String(Denied, false)}},
		},
	}}}
}

// denialReply replaces the body of a denial with one that names the caller and the port. The filter sets
// its metadata only after the reply. Envoy's only other 403 is for CONNECT, which has no path.
func (p Pod) denialReply() *hcmv3.ResponseMapper {
	text := "no AccessPolicy in namespace " + p.Namespace + " allows " + p.caller().identity + " to call port " + p.caller().port + " of this pod"
	denial := all(status(accesslogv3.ComparisonFilter_EQ, 403, "aether.local_reply.denied"), headerMatches(":path", ".+"))
	return &hcmv3.ResponseMapper{Filter: denial, BodyFormatOverride: &corev3.SubstitutionFormatString{
		Format: &corev3.SubstitutionFormatString_TextFormatSource{TextFormatSource: wire.Text(text)},
	}}
}

// addAccess adds the decision of the AccessPolicies to the access log of the inbound side, and counts denials.
func (p Pod) addAccess(t *telemetry) {
	protocol, decision := "http", "%DYNAMIC_METADATA("+rbacMetadata+":"+rbacResult+")%"
	switch {
	case !t.tcp:
		t.denied = deniedRequest()
	case p.Decision == Denied:
		// The proxy looks for its missing cluster only after the handshake, so a failed handshake is no denial.
		const noCluster = "NC"
		protocol, decision, t.denied = "tcp", Denied, responseFlag(noCluster)
	default:
		decision = p.Decision
	}
	t.add("destination_port", "aether.destination.port", p.caller().port)
	if decision != "" {
		t.add("access_policy", "aether.access_policy", decision)
	}
	t.denialTags = []*statsv3.Config_Tag{
		{Name: "source_identity", ValueFormat: p.caller().identity},
		{Name: "destination_identity", ValueFormat: p.Identity},
		{Name: "destination_namespace", ValueFormat: p.Namespace},
		{Name: "destination_pod", ValueFormat: p.Name},
		{Name: "protocol", ValueFormat: protocol},
	}
}

// denialStats returns a logger that counts denials by caller.
func (t telemetry) denialStats() *statsv3.Config {
	return &statsv3.Config{
		StatsScope: &typev3.Scope{Prefix: AccessStatsPrefix, EnableEviction: true, MaxCounters: wrapperspb.UInt32(maxDenialSeries)},
		Counters: []*statsv3.Config_Counter{{
			Stat: &statsv3.Config_Stat{Name: "denied_total", Tags: t.denialTags}, ValueFixed: wrapperspb.UInt64(1),
		}},
	}
}
