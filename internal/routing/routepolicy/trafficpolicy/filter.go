package trafficpolicy

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

const defaultMinBytes = 256

// defaultMediaTypes omits text/event-stream, because some intermediaries hold back compressed events.
func defaultMediaTypes() []string {
	return []string{
		"application/javascript", "application/json", "application/ld+json", "application/manifest+json", "application/problem+json",
		"application/wasm", "application/xhtml+xml", "application/xml", "image/svg+xml",
		"text/css", "text/csv", "text/html", "text/javascript", "text/markdown", "text/plain", "text/xml",
	}
}

// maxBody returns the limit for request bodies in bytes, or 0.
func maxBody(spec *trafficv1.TrafficPolicySpec, options routepolicy.Options) uint64 {
	if spec.MaxRequestBodyKiB == nil {
		return 0
	}
	return cmp.Or(options.MaxBodyBytes, uint64(count(spec.MaxRequestBodyKiB, 0))<<10)
}

func buffer(spec *trafficv1.TrafficPolicySpec, env routepolicy.Env) ([]stage.Chain, condition.Problem) {
	b := traffic.Buffer{BodyLimit: maxBody(spec, env.Options()), NoGRPC: env.Options().NoGRPC}
	switch spec.RequestBuffering {
	case "", trafficv1.BufferingDisabled:
		return nil, condition.Problem{}
	case trafficv1.BufferingKnownLength:
	case trafficv1.BufferingFull:
		// If a binding policy has replaced the limit of an Ingress, the buffer must not become a lower one.
		b.UnknownLength = !env.Inline() || b.BodyLimit > 0
	default:
		return nil, invalid("requestBuffering", fmt.Errorf("%q is unknown", spec.RequestBuffering))
	}
	b.MaxBytes = env.RequestBuffer()
	chain, err := b.Chain()
	if env.Inline() {
		chain = chain.Small()
		chain.Footprint = 0 // Ingresses that fit the quota of 0.3.0 must still fit
	}
	return []stage.Chain{chain}, invalid("requestBuffering", err)
}

func activeLimit(limit *int32, env routepolicy.Env) ([]stage.Chain, condition.Problem) {
	if limit == nil {
		return nil, condition.Problem{}
	}
	l := traffic.ActiveLimit{Owner: env.Name(env.Gateway().String()), Requests: count(limit, 0), Status: env.Options().LimitStatus}
	chain, err := l.Chain()
	return []stage.Chain{chain}, invalid("maxActiveRequestsPerClient", err)
}

func content(spec *trafficv1.TrafficPolicySpec, options routepolicy.Options) ([]stage.Chain, condition.Problem) {
	m := traffic.Content{MaxRequestBytes: maxBody(spec, options), Edits: options.Edits}
	if c := spec.Compression; c != nil {
		m.MinBytes, m.MediaTypes = count(c.MinBytes, defaultMinBytes), c.ContentTypes
		if len(m.MediaTypes) == 0 {
			m.MediaTypes = defaultMediaTypes()
		}
		for _, a := range c.Algorithms {
			m.Codings = append(m.Codings, traffic.Coding(strings.ToLower(string(a))))
		}
	}
	chains, err := m.Chains()
	onlyLimit := len(chains) == 1 && len(m.Codings) == 0 && m.Edits == nil
	if onlyLimit && options.MaxBodyBytes > 0 { // as on most Ingresses
		chains[0] = chains[0].Small()
	}
	return chains, invalid("compression", err)
}

func rateLimits(list []trafficv1.RateLimit, env routepolicy.Env) ([]stage.Chain, condition.Problem) {
	limits := make([]traffic.RateLimit, 0, len(list))
	for i, in := range list {
		l, err := rateLimit(in)
		if err != nil {
			return nil, invalid(fmt.Sprintf("rateLimits[%d]", i), err)
		}
		l.Status = env.Options().LimitStatus
		if in.Shared && env.HasLimitStore() {
			l.SharedBy = env.Gateway().String()
		}
		limits = append(limits, l)
	}
	chains, err := traffic.LimitChains(limits)
	return chains, invalid("rateLimits", err)
}

func rateLimit(in trafficv1.RateLimit) (traffic.RateLimit, error) {
	l := traffic.RateLimit{Requests: count(&in.Requests, 0)}
	l.Burst = count(in.Burst, l.Requests)
	switch in.Unit {
	case trafficv1.RateLimitSecond:
		l.Period = time.Second
	case trafficv1.RateLimitMinute:
		l.Period = time.Minute
	case trafficv1.RateLimitHour:
		l.Period = time.Hour
	case trafficv1.RateLimitDay:
		l.Period = 24 * time.Hour
	default:
		return l, fmt.Errorf("unit %q is unknown", in.Unit)
	}
	switch per := ptr.Deref(in.Per, trafficv1.RateLimitPerRoute); per {
	case trafficv1.RateLimitPerRoute:
	case trafficv1.RateLimitPerClientAddress:
		l.ByAddress = true
	case trafficv1.RateLimitPerHeader:
		if l.Header = string(ptr.Deref(in.Header, "")); l.Header == "" {
			return l, errors.New("header is required")
		}
	default:
		return l, fmt.Errorf("per %q is unknown", per)
	}
	return l, l.Validate()
}
