package hcm

import (
	"maps"
	"slices"
	"strings"

	xdscorev3 "github.com/cncf/xds/go/xds/core/v3"
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	tracev3 "github.com/envoyproxy/go-control-plane/envoy/config/trace/v3"
	matchingv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/matching/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/set_filter_state/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	tagv3 "github.com/envoyproxy/go-control-plane/envoy/type/tracing/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// sampleFilter is the name of the filter that chooses which requests are traced.
const sampleFilter = "aether.trace"

// ForceTraceHeader makes Envoy trace a request. Only the sampling filter can set it, and every scope
// removes it before forwarding.
const ForceTraceHeader = "x-envoy-force-trace"

// tracing configures the tracer with Envoy's built-in sampling disabled. Built-in sampling has only
// one runtime key for the whole process, so changing one table's rate would require updating its
// listener or all its routes. Gateways use the filter [Config.sample] instead, and the mesh a sampler.
func (t telemetry) tracing(sampler *corev3.TypedExtensionConfig) (*hcmv3.HttpConnectionManager_Tracing, error) {
	if !t.collector {
		return nil, nil
	}
	var p wire.Packer
	config := p.Pack(&tracev3.OpenTelemetryConfig{
		GrpcService: collector(), ServiceName: t.service, ResourceDetectors: t.detectors(&p),
		MaxCacheSize: wrapperspb.UInt32(maxSpans), Sampler: sampler,
	})
	return &hcmv3.HttpConnectionManager_Tracing{
		ClientSampling: &typev3.Percent{},
		RandomSampling: &typev3.Percent{},
		// Envoy would propagate trace context for unsampled requests too. Instead, a header mutation
		// sets it on sampled requests only.
		NoContextPropagation: true,
		Operation:            t.spanName,
		CustomTags:           t.tags(),
		Provider: &tracev3.Tracing_Http{
			Name:       "envoy.tracers.opentelemetry",
			ConfigType: &tracev3.Tracing_Http_TypedConfig{TypedConfig: config},
		},
	}, p.Err()
}

// maxSpans is the number of unsent spans that a worker buffers. Further spans are dropped.
const maxSpans = 1024

func (t telemetry) tags() []*tagv3.CustomTag {
	attrs := maps.Clone(t.attributes)
	// Override these built-in tags, which would include the query string.
	attrs["grpc.path"] = t.requestPath()
	attrs["http.url"] = "%REQ(:SCHEME)%://%REQ(:AUTHORITY)%" + t.requestPath()
	var list []*tagv3.CustomTag
	for _, key := range slices.Sorted(maps.Keys(attrs)) {
		list = append(list, &tagv3.CustomTag{Tag: key, Type: &tagv3.CustomTag_Value{Value: attrs[key]}})
	}
	return list
}

// The W3C Trace Context headers, and the prefix under which the client's values are temporarily saved.
const (
	traceParent = "traceparent"
	traceState  = "tracestate"
	savedPrefix = "x-aether-"
)

// ChangedBySampling reports whether a request header can differ between the first route lookup and the one
// that follows sampling. name must be lower case.
func ChangedBySampling(name string) bool {
	name = strings.TrimPrefix(name, savedPrefix)
	return name == traceParent || name == traceState || name == ForceTraceHeader
}

// sampledParent is the traceparent header that makes the current span the parent of the next.
const sampledParent = "00-%TRACE_ID%-%SPAN_ID%-01"

// hideTrace renames the client's trace context headers so that Envoy's tracer does not see them.
// Otherwise the client could decide whether a request is traced.
func hideTrace() []*mutationv3.HeaderMutation {
	var list []*mutationv3.HeaderMutation
	for _, name := range []string{traceParent, traceState} {
		list = append(list, remove(savedPrefix+name), set(savedPrefix+name, "%REQ("+name+")%", add), remove(name))
	}
	return list
}

// restoreTrace reverses hideTrace, so that unsampled requests keep the client's trace context.
func restoreTrace() []*mutationv3.HeaderMutation {
	var list []*mutationv3.HeaderMutation
	for _, name := range []string{traceParent, traceState} {
		list = append(list, set(name, "%REQ("+savedPrefix+name+")%", add), remove(savedPrefix+name))
	}
	return list
}

// clearRouteCache returns a filter that makes Envoy select the route again. The filter does that only
// after it has set a value.
func clearRouteCache(value string) *statev3.Config {
	return &statev3.Config{
		ClearRouteCache:  true,
		OnRequestHeaders: []*valuev3.FilterStateValue{wire.FilterState(sampleFilter, "envoy.string", value)},
	}
}

// sample returns the filter that samples requests at the table's runtime rate. For a sampled request,
// it sets ForceTraceHeader and the traceparent header for the backend. It then clears the route cache,
// which makes Envoy re-evaluate its tracing decision.
func (c Config) sample() (*matchingv3.ExtensionWithMatcher, error) {
	mark, err := wire.Pack(&headersv3.HeaderMutation{Mutations: &headersv3.Mutations{
		RequestMutations: []*mutationv3.HeaderMutation{
			set(ForceTraceHeader, "true", overwrite), set(traceParent, sampledParent, overwrite), remove(traceState),
		},
	}})
	if err != nil {
		return nil, err
	}
	clearCache, err := wire.Pack(clearRouteCache("traced"))
	if err != nil {
		return nil, err
	}
	action, err := wire.Pack(&compositev3.ExecuteFilterAction{
		FilterChain: &compositev3.FilterChainConfiguration{TypedConfig: []*corev3.TypedExtensionConfig{
			{Name: sampleFilter + ".mark", TypedConfig: mark},
			{Name: sampleFilter + ".again", TypedConfig: clearCache},
		}},
		SamplePercent: &corev3.RuntimeFractionalPercent{
			RuntimeKey:   TraceSample + c.Table,
			DefaultValue: &typev3.FractionalPercent{Denominator: typev3.FractionalPercent_MILLION},
		},
	})
	if err != nil {
		return nil, err
	}
	input, err := wire.Pack(&inputv3.HttpRequestHeaderMatchInput{HeaderName: ScopeHeader})
	if err != nil {
		return nil, err
	}
	// The action requires a predicate, so use one that matches every request.
	always := &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
		SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
			Input: &xdscorev3.TypedExtensionConfig{Name: "scope", TypedConfig: input},
			Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: &matchv3.StringMatcher{
				MatchPattern: &matchv3.StringMatcher_Prefix{Prefix: ScopeKey(c.Table, "")},
			}},
		},
	}}
	none, err := wire.Pack(&compositev3.Composite{})
	return &matchingv3.ExtensionWithMatcher{ExtensionConfig: &corev3.TypedExtensionConfig{Name: sampleFilter, TypedConfig: none}, XdsMatcher: &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherList_{
		MatcherList: &matchv3.Matcher_MatcherList{Matchers: []*matchv3.Matcher_MatcherList_FieldMatcher{{
			Predicate: always,
			OnMatch: &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{
				Action: &xdscorev3.TypedExtensionConfig{Name: sampleFilter, TypedConfig: action},
			}},
		}}},
	}}}, err
}
