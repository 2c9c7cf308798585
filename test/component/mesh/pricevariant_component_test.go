//go:build component && linux

package mesh_test

import (
	"bytes"
	"fmt"
	"slices"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	earlyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"
	upstreamv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/upstreams/http/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/hcm"
)

type manager = hcmv3.HttpConnectionManager

func without(part string, edits ...edit) variant {
	return variant{name: "without " + part, edits: edits}
}

func dropHTTPFilter(name string) edit {
	return each(func(m *manager) {
		m.HttpFilters = slices.DeleteFunc(m.HttpFilters, func(f *hcmv3.HttpFilter) bool { return f.GetName() == name })
	})
}

func dropEarlyMutations(drop func(*mutationv3.HeaderMutation) bool) edit {
	return each(func(m *earlyv3.HeaderMutation) { m.Mutations = slices.DeleteFunc(m.Mutations, drop) })
}

func httpVariants() []variant {
	list := []variant{
		without("the AccessPolicy filter", dropHTTPFilter("aether.access")),
		without("the CORS filter", dropHTTPFilter(hcm.CORSFilter)),
		without("the filter for idempotent retries", dropHTTPFilter("aether.retry")),
		without("the retry policies", each(func(m *upstreamv3.HttpProtocolOptions) { m.RetryPolicy = nil }), dropHTTPFilter("aether.retry")),
		without("numbering the attempts", each(func(m *upstreamv3.HttpProtocolOptions) { m.HttpFilters = nil })),
		without("saving and restoring headers", dropHTTPFilter("aether.restore"), dropEarlyMutations(func(m *mutationv3.HeaderMutation) bool {
			return m.GetRemoveOnMatch() == nil && m.GetAppend().GetHeader().GetKey() != hcm.ScopeHeader
		})),
		without("removing forged identity headers", dropEarlyMutations(func(m *mutationv3.HeaderMutation) bool { return m.GetRemoveOnMatch() != nil })),
		without("x-forwarded-client-cert", each(func(m *manager) { m.ForwardClientCertDetails = hcmv3.HttpConnectionManager_SANITIZE })),
		without("preserving the case of header names", each(func(m *corev3.Http1ProtocolOptions) { m.HeaderKeyFormat = nil })),
		without("the access loggers", each(func(m *manager) { m.AccessLog = nil })),
		without("outlier detection", each(func(c *clusterv3.Cluster) { c.OutlierDetection = nil })),
		without("the idle timeouts of upstream connections", each(func(m *upstreamv3.HttpProtocolOptions) {
			m.CommonHttpProtocolOptions.IdleTimeout = durationpb.New(0)
		})),
	}
	all := without("all of these")
	for _, v := range list {
		all.edits = append(all.edits, v.edits...)
	}
	return append(list, all)
}

// rulePath is the path of the requests that ruleVariants price.
const rulePath = "/api/v1/orders/12345/items?page=2"

// ruleVariants prices HTTP rules that all name the caller, the method and the start of the path. Only the last one allows.
func ruleVariants() []variant {
	with := func(name string, mode configv1.PolicyMode, deny, allow int) variant {
		return variant{name: name, policy: func(caller *pod) configv1.AccessPolicySpec {
			spec := configv1.AccessPolicySpec{Mode: mode}
			for i := range deny + allow {
				rule := configv1.AccessPolicyRule{
					Action: configv1.AccessAllow, From: []configv1.AccessSource{{Namespace: caller.namespace, ServiceAccount: &caller.name}}, Ports: []int32{echoPort},
					HTTP: []configv1.HTTPAccess{{Methods: []string{"GET"}, Paths: []configv1.AccessPath{configv1.AccessPath(fmt.Sprintf("/api/v1/orders/{id}/part-%d", i))}}},
				}
				if i < deny {
					rule.Action = configv1.AccessDeny
				} else if i == deny+allow-1 {
					rule.HTTP[0].Paths[0] = "/api/v1/orders/{id}/items"
				}
				spec.Rules = append(spec.Rules, rule)
			}
			return spec
		}}
	}
	wholePort := variant{name: "with a rule for the whole port", policy: func(caller *pod) configv1.AccessPolicySpec {
		return configv1.AccessPolicySpec{Allow: []configv1.AccessRule{{From: []configv1.AccessSource{{Namespace: caller.namespace}}, Ports: []int32{echoPort}}}}
	}}
	idle := without("the idle loggers of audit mode and suggest", each(func(m *manager) {
		m.AccessLogOptions = nil
		m.AccessLog = slices.DeleteFunc(m.AccessLog, func(l *accesslogv3.AccessLog) bool {
			return l.GetName() == "envoy.access_loggers.http_grpc" || bytes.Contains(l.GetTypedConfig().GetValue(), []byte("audited_total"))
		})
	}))
	return []variant{
		idle, without("the timer for open requests", each(func(m *manager) { m.AccessLogOptions = nil })), wholePort, with("with 1 Allow rule", "", 0, 1),
		with("with 20 Allow rules", "", 0, 20), with("with 10 Deny and 10 Allow rules", "", 10, 10), with("with 20 Allow rules in audit mode", configv1.PolicyModeAudit, 0, 20),
	}
}

// collectorVariants prices the parts that a node has once it has a collector, even while tracing is off.
func collectorVariants() []variant {
	return []variant{without("the tracer", each(func(m *manager) { m.Tracing = nil }))}
}

func tcpVariants() []variant {
	return []variant{
		without("the AccessPolicy gate", each(func(c *listenerv3.FilterChain) {
			c.Filters = slices.DeleteFunc(c.Filters, func(f *listenerv3.Filter) bool { return f.GetName() == "envoy.filters.network.rbac" })
		})),
		without("the access loggers", each(func(m *tcpv3.TcpProxy) { m.AccessLog = nil })),
	}
}

func bufferVariants() (list []variant) {
	for _, kib := range []uint32{64, 128, 256, 512, 1024} {
		limit := wrapperspb.UInt32(kib << 10)
		list = append(list, variant{name: fmt.Sprintf("with buffers of %d KiB", kib), edits: []edit{
			each(func(c *clusterv3.Cluster) { c.PerConnectionBufferLimitBytes = limit }),
			each(func(l *listenerv3.Listener) {
				if l.GetStatPrefix() != "outbound_http" { // its limit is the retry buffer
					l.PerConnectionBufferLimitBytes = limit
				}
			}),
		}})
	}
	return list
}
