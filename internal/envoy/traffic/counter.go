package traffic

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	servicev3 "github.com/envoyproxy/go-control-plane/envoy/config/ratelimit/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	ratelimitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ratelimit/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/tokenbucket"
)

// counterTimeout is how long a request waits for an aether-proxy that does not answer. It then continues.
const counterTimeout = time.Second

// SharedLimitPrefix starts the first descriptor key of a shared limit. A proxy of 0.3.0 counts it like any other.
const SharedLimitPrefix = "shared "

func (l RateLimit) isShared() bool { return l.SharedBy != "" }

// counter returns the filter that counts requests in aether-proxy, whose buckets outlive the route scope
// (ADR 0075). It returns nil if all limits are per second and not shared.
func counter(packer *wire.Packer, limits []RateLimit) *ratelimitv3.RateLimit {
	var descriptors []*routev3.RateLimit
	for i, l := range limits {
		if (l.Period > time.Second || l.isShared()) && !slices.ContainsFunc(limits[:i], l.sameBuckets) {
			descriptors = append(descriptors, l.descriptor(packer, slices.ContainsFunc(limits, RateLimit.isShared)))
		}
	}
	if len(descriptors) == 0 {
		return nil
	}
	return &ratelimitv3.RateLimit{
		RateLimits: descriptors, Timeout: durationpb.New(counterTimeout), RateLimitedStatus: limits[0].status(),
		EnableRetryAfterHeader: true, RateLimitedAsResourceExhausted: true, DisableXEnvoyRatelimitedHeader: true,
		RateLimitService: &servicev3.RateLimitServiceConfig{TransportApiVersion: corev3.ApiVersion_V3, GrpcService: proxyService()},
	}
}

// proxyService returns the gRPC server of the local aether-proxy.
func proxyService() *corev3.GrpcService {
	return &corev3.GrpcService{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{
		EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{ClusterName: wire.AuthCluster},
	}}
}

// sameBuckets reports whether two limits would count each request twice in one bucket.
func (l RateLimit) sameBuckets(other RateLimit) bool {
	l.Header, other.Header = strings.ToLower(l.Header), strings.ToLower(other.Header)
	return l == other
}

// descriptor returns the entries that describe the limit and the key of a request. A header that is not UTF-8 fails
// the whole call, which would bypass its shared limits. With onlyUTF8, such a header counts as missing.
func (l RateLimit) descriptor(packer *wire.Packer, onlyUTF8 bool) *routev3.RateLimit {
	limit := &routev3.RateLimit_Action_GenericKey{
		DescriptorKey: "route", DescriptorValue: tokenbucket.Spec{Requests: l.Requests, Period: l.Period, Burst: l.Burst}.String(),
	}
	actions := []*routev3.RateLimit_Action{{ActionSpecifier: &routev3.RateLimit_Action_GenericKey_{GenericKey: limit}}}
	switch name := strings.ToLower(l.Header); {
	case l.ByAddress:
		address, _ := l.key(packer)
		limit.DescriptorKey, actions = "address", append(actions, address)
	case name != "": // the service has no default bucket, so every request needs a key
		usable := fmt.Sprintf(`%[1]q in request.headers && size(request.headers[%[1]q]) <= %[2]d`, name, maxKeyLength)
		if onlyUTF8 {
			usable += fmt.Sprintf(` && request.headers[%q].matches(%q)`, name, `^[\x{0}-\x{D7FF}\x{E000}-\x{10FFFF}]*$`)
		}
		value := fmt.Sprintf(`%s ? request.headers[%q] : ":none"`, usable, name)
		limit.DescriptorKey, actions = "header "+name, append(actions, expressionAction(packer, "header", value))
	}
	if l.isShared() {
		limit.DescriptorKey = SharedLimitPrefix + l.SharedBy + " " + limit.GetDescriptorKey()
	}
	return &routev3.RateLimit{Actions: actions}
}
