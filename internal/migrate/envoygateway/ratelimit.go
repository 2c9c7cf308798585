package envoygateway

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

// maxRateLimits is the number of limits that a TrafficPolicy can have.
const maxRateLimits = 4

type rateLimit struct {
	Type   string     `json:"type"`
	Global limitRules `json:"global"`
	Local  limitRules `json:"local"`
}

type limitRules struct {
	Rules []limitRule `json:"rules"`
}

type limitRule struct {
	ClientSelectors []clientSelector `json:"clientSelectors"`
	Limit           struct {
		Requests int32                   `json:"requests"`
		Unit     trafficv1.RateLimitUnit `json:"unit"`
	} `json:"limit"`
	Cost struct {
		Request  *limitCost `json:"request"`
		Response *limitCost `json:"response"`
	} `json:"cost"`
	Shared     bool `json:"shared"`
	ShadowMode bool `json:"shadowMode"`
	// The note of every limit says that responses lack these headers.
	XRateLimitHeaders string `json:"xRateLimitHeaders"`
}

type limitCost struct {
	From     string `json:"from"`
	Number   int64  `json:"number"`
	Metadata raw    `json:"metadata"`
}

// is reports whether the cost is unset or has the given fixed value.
func (c *limitCost) is(number int64) bool {
	return c == nil || c.From == "Number" && c.Number == number
}

type clientSelector struct {
	Headers     []clientMatch `json:"headers"`
	SourceCIDR  *clientMatch  `json:"sourceCIDR"`
	Methods     []raw         `json:"methods"`
	Path        *raw          `json:"path"`
	QueryParams []raw         `json:"queryParams"`
}

type clientMatch struct {
	Type   string            `json:"type"`
	Name   trafficv1.KeyName `json:"name"`
	Value  string            `json:"value"`
	Invert bool              `json:"invert"`
}

func (s *source) rateLimits(in rateLimit) (out []trafficv1.RateLimit) {
	if in.Type != "Global" {
		out = s.appendLimits(out, "spec.rateLimit.local", in.Local.Rules, false)
	}
	if in.Type != "Local" {
		out = s.appendLimits(out, "spec.rateLimit.global", in.Global.Rules, true)
	}
	return out
}

func (s *source) appendLimits(out []trafficv1.RateLimit, path string, rules []limitRule, global bool) []trafficv1.RateLimit {
	for i, rule := range rules {
		field := fmt.Sprintf("%s.rules[%d]", path, i)
		limit, converted := s.rateLimit(field, rule)
		limit.Shared = global
		// The rules for all IPv4 and all IPv6 clients become the same limit.
		if !converted || slices.ContainsFunc(out, func(l trafficv1.RateLimit) bool { return reflect.DeepEqual(l, limit) }) {
			continue
		}
		if len(out) == maxRateLimits {
			s.Unsupported(field, "a TrafficPolicy has at most %d limits", maxRateLimits)
			continue
		}
		s.Differs(path, "every limit applies to every request, the rules of a route share it, and responses have no X-RateLimit-* headers")
		if global {
			s.Differs(path, "a limit refills continuously instead of once per unit, and all hostnames and listeners of a route share it")
			s.Differs(path, "each proxy counts separately unless you set the Helm value rateLimitStore.address; dedicated proxies need the store's Secret in their namespace")
		}
		if global && rule.Shared {
			s.Differs(field+".shared", "each route has its own count")
		}
		out = append(out, limit)
	}
	return out
}

func (s *source) rateLimit(field string, rule limitRule) (limit trafficv1.RateLimit, converted bool) {
	units := []trafficv1.RateLimitUnit{trafficv1.RateLimitSecond, trafficv1.RateLimitMinute, trafficv1.RateLimitHour, trafficv1.RateLimitDay}
	limit = trafficv1.RateLimit{Requests: rule.Limit.Requests, Unit: rule.Limit.Unit}
	switch by := distinctMatch(rule.ClientSelectors); {
	case rule.ShadowMode:
		s.Differs(field+".shadowMode", "the rule rejects no request, so it is left out, along with its metrics")
	case !rule.Cost.Request.is(1) || !rule.Cost.Response.is(0):
		s.Unsupported(field+".cost", "a limit counts each request once")
	case limit.Requests < 1:
		s.Unsupported(field+".limit.requests", "a limit admits at least one request; to reject all, use directResponse")
	case !slices.Contains(units, limit.Unit):
		s.Unsupported(field+".limit.unit", "use Second, Minute, Hour or Day")
	case len(rule.ClientSelectors) == 0:
		return limit, true
	case by.Name != "":
		limit.Per = new(trafficv1.RateLimitPerHeader)
		limit.Header = &by.Name
		return limit, true
	case strings.HasSuffix(by.Value, "/0"):
		limit.Per = new(trafficv1.RateLimitPerClientAddress)
		return limit, true
	default:
		s.Unsupported(field+".clientSelectors", "a limit counts all requests, each address or each value of one header; match other conditions in a named rule, and target that rule")
	}
	return limit, false
}

// distinctMatch returns the only condition of the selectors if its type is Distinct, and otherwise the zero value.
func distinctMatch(selectors []clientSelector) clientMatch {
	var conditions []clientMatch
	for _, selector := range selectors {
		if selector.Path != nil || len(selector.Methods)+len(selector.QueryParams) > 0 {
			return clientMatch{}
		}
		conditions = append(conditions, selector.Headers...)
		if selector.SourceCIDR != nil {
			conditions = append(conditions, *selector.SourceCIDR)
		}
	}
	if len(conditions) != 1 || conditions[0].Type != "Distinct" || conditions[0].Invert {
		return clientMatch{}
	}
	return conditions[0]
}
