package traffic

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	commonv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/ratelimit/v3"
	limitv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/local_ratelimit/v3"
	exprv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/rate_limit_descriptors/expr/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/tokenbucket"
)

// RateLimit is a token bucket for all requests of a route, or one for each client address or header value.
type RateLimit struct {
	Requests  uint32 // per Period
	Period    time.Duration
	Burst     uint32
	ByAddress bool
	Header    string // cannot be combined with ByAddress
	Status    uint32 // the HTTP status for requests over the limit; 0 means 429
	// SharedBy names the Gateway whose proxies count the limit together in the [LimitStore]. If it is empty, each counts alone.
	SharedBy string
}

// Clients choose the keys, so these two limits bound the memory of a rate limit.
const (
	maxKeys      = tokenbucket.MaxKeys // Envoy forgets the least recently used
	maxKeyLength = 1024                // longer header values share the bucket of requests without the header
)

// keysFootprint is charged for a limit with keys, in bytes. It assumes a few hundred clients.
const keysFootprint = 64_000

// Validate returns an error if Envoy would reject the limit.
func (l RateLimit) Validate() error {
	switch {
	case l.Requests == 0 || l.Burst == 0:
		return errors.New("the number of requests and the burst must be at least 1")
	case l.Period < time.Second:
		return errors.New("the period must be at least a second")
	case l.Header == "":
		return nil
	case l.ByAddress:
		return errors.New("a limit cannot count by both client address and header")
	}
	return check.Token(l.Header)
}

// LimitChains returns the filters for valid limits. Those by address run before authentication, so that they
// slow down password guessing. The others run after it, and can use the headers that it sets.
func LimitChains(limits []RateLimit) ([]stage.Chain, error) {
	var byAddress, byHeader, byRoute []RateLimit
	for _, l := range limits {
		switch {
		case l.ByAddress:
			byAddress = append(byAddress, l)
		case l.Header != "":
			byHeader = append(byHeader, l)
		default:
			byRoute = append(byRoute, l)
		}
	}
	early, err := limitChain(stage.ClientLimit, byAddress)
	if err != nil {
		return nil, err
	}
	// A client that is over its own limit must not use up that of the route.
	late, err := limitChain(stage.Limit, append(byHeader, byRoute...))
	return append(early, late...), err
}

func limitChain(at stage.Stage, limits []RateLimit) ([]stage.Chain, error) {
	if len(limits) == 0 {
		return nil, nil
	}
	var packer wire.Packer
	var filters []wire.Message
	var keyed int64
	for _, l := range limits {
		m := l.filter(&packer)
		filters = append(filters, m)
		keyed += int64(len(m.GetDescriptors()))
	}
	chain, err := stage.New(at, filters...)
	if m := counter(&packer, limits); m != nil && err == nil {
		chain, err = chain.WithCounter(m, slices.ContainsFunc(limits, RateLimit.isShared))
	}
	chain.Stateful, chain.Footprint = true, chain.Footprint+keyed*keysFootprint
	return []stage.Chain{chain}, errors.Join(packer.Err(), err)
}

func (l RateLimit) filter(packer *wire.Packer) *limitv3.LocalRateLimit {
	always := &corev3.RuntimeFractionalPercent{DefaultValue: &typev3.FractionalPercent{Numerator: 100}}
	bucket := &typev3.TokenBucket{MaxTokens: l.Burst, TokensPerFill: wrapperspb.UInt32(l.Requests), FillInterval: durationpb.New(l.Period)}
	m := &limitv3.LocalRateLimit{
		StatPrefix: "aether", TokenBucket: bucket, FilterEnabled: always, FilterEnforced: always,
		EnableRetryAfterHeader: true, RateLimitedAsResourceExhausted: true,
	}
	m.Status = l.status()
	if action, key := l.key(packer); action != nil {
		m.RateLimits = []*routev3.RateLimit{{Actions: []*routev3.RateLimit_Action{action}}}
		m.Descriptors = []*commonv3.LocalRateLimitDescriptor{{ // an entry without a value gets a bucket for each value
			Entries: []*commonv3.RateLimitDescriptor_Entry{{Key: key}}, TokenBucket: bucket,
		}}
		m.MaxDynamicDescriptors = wrapperspb.UInt32(maxKeys)
		m.AlwaysConsumeDefaultTokenBucket = wrapperspb.Bool(false) // it is only for requests without a key
	}
	return m
}

func (l RateLimit) status() *typev3.HttpStatus {
	if l.Status == 0 {
		return nil
	}
	return &typev3.HttpStatus{Code: typev3.StatusCode(l.Status)}
}

// key returns the action that computes the key of a request, and the name of its descriptor entry. The action
// is nil if all requests share a bucket.
func (l RateLimit) key(packer *wire.Packer) (*routev3.RateLimit_Action, string) {
	switch {
	case l.ByAddress: // one IPv6 client controls a whole /64
		return &routev3.RateLimit_Action{ActionSpecifier: &routev3.RateLimit_Action_MaskedRemoteAddress_{
			MaskedRemoteAddress: &routev3.RateLimit_Action_MaskedRemoteAddress{V6PrefixMaskLen: wrapperspb.UInt32(64)},
		}}, "masked_remote_address"
	case l.Header != "":
		const key = "header"
		value := fmt.Sprintf("request.headers[%q]", strings.ToLower(l.Header))
		// Reading a missing header is an error, which yields no key. No request has the header ":none".
		expression := fmt.Sprintf(`size(%[1]s) <= %[2]d ? %[1]s : request.headers[":none"]`, value, maxKeyLength)
		return expressionAction(packer, key, expression), key
	}
	return nil, ""
}

func expressionAction(packer *wire.Packer, key, expression string) *routev3.RateLimit_Action {
	return &routev3.RateLimit_Action{ActionSpecifier: &routev3.RateLimit_Action_Extension{
		Extension: packer.Extension("envoy.rate_limit_descriptors.expr", &exprv3.Descriptor{DescriptorKey: key, ExprSpecifier: &exprv3.Descriptor_Text{Text: expression}}),
	}}
}
