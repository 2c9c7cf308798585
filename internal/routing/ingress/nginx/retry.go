package nginx

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/report"
)

const (
	nextUpstream      = "proxy-next-upstream"
	nextUpstreamTries = "proxy-next-upstream-tries"

	defaultNextUpstream = "error timeout"
	defaultTries        = 3
)

// readRetry sets the retries of an Ingress. Without statuses, non_idempotent or a number of tries, it keeps those of
// the Gateway.
func (r *reader) readRetry() {
	spec := r.in.traffic
	conditions := strings.Fields(cmp.Or(r.text(nextUpstream), defaultNextUpstream))
	if slices.Contains(conditions, "off") {
		spec.Retry = &trafficv1.Retry{Attempts: new(int32(0))}
		return
	}
	if r.in.upstream.http2 { // nginx has other directives for gRPC
		return
	}
	if !slices.Contains(conditions, "error") || !slices.Contains(conditions, "timeout") {
		r.differs(nextUpstream, "connections that fail or time out are retried even without the conditions error and timeout")
	}
	codes, anyMethod := r.retryCodes(conditions), slices.Contains(conditions, "non_idempotent")
	if len(codes) == 0 && !anyMethod && r.text(nextUpstreamTries) == "" {
		return
	}
	spec.Retry = &trafficv1.Retry{Attempts: new(r.tries() - 1), Codes: codes, CodesOnlyIfIdempotent: len(codes) > 0 && !anyMethod}
	if anyMethod {
		spec.RetryNonIdempotent = new(true)
	}
}

func (r *reader) retryCodes(conditions []string) (codes []int32) {
	for _, name := range conditions {
		switch name {
		case "error", "timeout", "invalid_header", "non_idempotent":
		case "http_403", "http_404", "http_429", "http_500", "http_502", "http_503", "http_504":
			code, _ := strconv.ParseInt(strings.TrimPrefix(name, "http_"), 10, 32) // it has three digits
			codes = append(codes, int32(code))
		default:
			r.differs(nextUpstream, "%q is not a condition of nginx, so it is ignored", name)
		}
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// tries returns the number of attempts, including the first.
func (r *reader) tries() int32 {
	const maxTries = route.MaxRetries + 1
	text := cmp.Or(r.text(nextUpstreamTries), strconv.Itoa(defaultTries))
	switch n, err := strconv.ParseInt(text, 10, 32); {
	case err != nil || n < 0:
		r.report(report.ReasonSettingIgnored, nextUpstreamTries, "%q is not a number of attempts, so a request gets %d", text, defaultTries)
		return defaultTries
	case n == 0 || n > maxTries: // 0 means no limit
		r.differs(nextUpstreamTries, "a request gets at most %d attempts", maxTries)
		return maxTries
	default:
		return int32(n)
	}
}

// retryNonIdempotent extends the default conditions. It must follow [configReader.defaults].
func (r *configReader) retryNonIdempotent() {
	if r.flag("retry-non-idempotent", false) {
		conditions := cmp.Or(r.Ingress.DefaultAnnotations[nextUpstream], defaultNextUpstream)
		r.Ingress.DefaultAnnotations = put(r.Ingress.DefaultAnnotations, nextUpstream, conditions+" non_idempotent")
	}
}
