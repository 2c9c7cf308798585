package ingress

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// limitKey matches the values of global-rate-limit-key that have an equivalent: a header, the client's address, or
// text without a variable.
var limitKey = regexp.MustCompile(`^(?:\$\{?(?:http_(\w+)|(?:binary_)?remote_addr)\}?|([^$]*))$`)

// globalLimits converts the global-rate-limit annotations. A served Ingress ignores them, as ingress-nginx does since v1.12.
func (in *source) globalLimits() []trafficv1.RateLimit {
	if in.object == nil || !in.nginx {
		return nil
	}
	name := in.prefix + "/global-rate-limit"
	value := func(suffix string) string { return strings.TrimSpace(in.object.Annotations[name+suffix]) }
	field := expansion.AnnotationField(name)
	if value("") == "" || value("") == "0" || value("-window") == "" {
		return nil
	}
	requests, err := strconv.ParseInt(value(""), 10, 32)
	if err != nil || requests < 1 {
		in.Note(migrate.Error, field, "%q is not a positive number, so the limit is not converted", value(""))
		return nil
	}
	window, err := time.ParseDuration(value("-window"))
	if err != nil || window < time.Second {
		in.Note(migrate.Error, expansion.AnnotationField(name+"-window"), "%q is not a duration of at least 1s, so the limit is not converted", value("-window"))
		return nil
	}
	limit := windowLimit(int32(requests), window)
	switch part := limitKey.FindStringSubmatch(value("-key")); {
	case part == nil:
		in.Note(migrate.Error, expansion.AnnotationField(name+"-key"), "the limit is not converted, because its key must be $remote_addr or one header")
		return nil
	case part[1] != "":
		limit.Per = new(trafficv1.RateLimitPerHeader)
		limit.Header = new(trafficv1.KeyName(strings.ReplaceAll(part[1], "_", "-")))
		in.Note(migrate.Warning, expansion.AnnotationField(name+"-key"), "all requests without the header share one count")
	case part[2] == "":
		limit.Per = new(trafficv1.RateLimitPerClientAddress)
	}
	if value("-ignored-cidrs") != "" {
		in.Note(migrate.Error, expansion.AnnotationField(name+"-ignored-cidrs"), "a limit cannot exempt addresses, so it applies to these clients too")
	}
	in.Note(migrate.Warning, field, "the shared limit needs the Helm value rateLimitStore.address, and is a token bucket for each HTTPRoute instead of a sliding window; "+
		"remove it if your ingress-nginx ignores the annotation")
	return []trafficv1.RateLimit{limit}
}

// windowLimit expresses a rate in the shortest unit that gives a whole number. Otherwise it rounds up.
func windowLimit(requests int32, window time.Duration) trafficv1.RateLimit {
	limit := trafficv1.RateLimit{Burst: &requests, Shared: true}
	seconds := int64(window / time.Second)
	for _, u := range []struct {
		unit    trafficv1.RateLimitUnit
		seconds int64
	}{{trafficv1.RateLimitSecond, 1}, {trafficv1.RateLimitMinute, 60}, {trafficv1.RateLimitHour, 3600}, {trafficv1.RateLimitDay, 86400}} {
		scaled := int64(requests) * u.seconds
		rate := (scaled + seconds - 1) / seconds
		if rate > math.MaxInt32 {
			break
		}
		limit.Requests = int32(rate)
		limit.Unit = u.unit
		if scaled%seconds == 0 {
			break
		}
	}
	return limit
}
