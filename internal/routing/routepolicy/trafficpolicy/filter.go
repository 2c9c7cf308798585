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

func content(spec *trafficv1.TrafficPolicySpec, options routepolicy.Options) ([]stage.Chain, condition.Problem) {
	m := traffic.Content{MaxRequestBytes: uint64(count(spec.MaxRequestBodyKiB, 0)) << 10, Edits: options.Edits}
	if m.MaxRequestBytes > 0 {
		m.MaxRequestBytes = cmp.Or(options.MaxBodyBytes, m.MaxRequestBytes)
	}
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

func rateLimits(list []trafficv1.RateLimit, status uint32) ([]stage.Chain, condition.Problem) {
	limits := make([]traffic.RateLimit, 0, len(list))
	for i, in := range list {
		l, err := rateLimit(in)
		if err != nil {
			return nil, invalid(fmt.Sprintf("rateLimits[%d]", i), err)
		}
		l.Status = status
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
