package istio

import (
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
)

const (
	statusMoved     = 301
	statusForbidden = 403
	statusNotFound  = 404
)

type httpRoute struct {
	Name             string           `json:"name"`
	Match            []httpMatch      `json:"match"`
	Route            []weighted       `json:"route"`
	Redirect         *redirect        `json:"redirect"`
	DirectResponse   *directResponse  `json:"directResponse"`
	Rewrite          rewrite          `json:"rewrite"`
	Timeout          *metav1.Duration `json:"timeout"`
	Retries          *retries         `json:"retries"`
	Headers          headers          `json:"headers"`
	CORS             *corsPolicy      `json:"corsPolicy"`
	Mirror           *destination     `json:"mirror"`
	MirrorPercentage *percentage      `json:"mirrorPercentage"`
	Mirrors          []mirror         `json:"mirrors"`

	Fault    json.RawMessage `json:"fault" unsupported:"Aether injects no faults"`
	Delegate json.RawMessage `json:"delegate" unsupported:"copy the rules of the delegate into this VirtualService"`
}

type weighted struct {
	Destination destination `json:"destination"`
	Weight      int32       `json:"weight"`
	Headers     headers     `json:"headers"`
}

type mirror struct {
	Destination destination `json:"destination"`
	Percentage  *percentage `json:"percentage"`
}

type percentage struct {
	Value float64 `json:"value"`
}

type redirect struct {
	URI        string `json:"uri"`
	Authority  string `json:"authority"`
	Scheme     string `json:"scheme"`
	Port       int32  `json:"port"`
	DerivePort string `json:"derivePort"`
	Code       int    `json:"redirectCode"`
}

type directResponse struct {
	Status int32 `json:"status"`
	Body   struct {
		String *string `json:"string"`
	} `json:"body"`
}

type rewrite struct {
	URI       string                    `json:"uri"`
	Authority gatewayv1.PreciseHostname `json:"authority"`
	Regex     *struct {
		Match   string `json:"match"`
		Rewrite string `json:"rewrite"`
	} `json:"uriRegexRewrite"`
}

type retries struct {
	Attempts      int32            `json:"attempts"`
	PerTryTimeout *metav1.Duration `json:"perTryTimeout"`
	RetryOn       string           `json:"retryOn"`
	Backoff       *metav1.Duration `json:"backoff"`

	RemoteLocalities json.RawMessage `json:"retryRemoteLocalities" differs:"a retry can reach any endpoint"`
}

// action is a rule of an HTTPRoute without matches, and its policies without targets.
type action struct {
	name           string
	rule           gatewayv1.HTTPRouteRule
	traffic        trafficv1.TrafficPolicySpec
	auth           []configv1.AuthPolicySpec
	replacesPrefix bool // The rule must have exactly one match, of the type PathPrefix.
}

func respond(status int32) trafficv1.TrafficPolicySpec {
	return trafficv1.TrafficPolicySpec{DirectResponse: &trafficv1.DirectResponse{StatusCode: status}}
}

// actionBuilder converts one rule of a VirtualService for one site.
type actionBuilder struct {
	*converter
	site
	owner *virtualService
	rule  *httpRule
	out   action
	err   error
}

func (b *actionBuilder) fail(message string) { b.err = cmp.Or(b.err, errors.New(message)) }

func (b *actionBuilder) addFilters(list ...gatewayv1.HTTPRouteFilter) {
	b.out.rule.Filters = append(b.out.rule.Filters, list...)
}

// build returns a rule without backends if a part is not converted, so that its requests reach no later rule.
func (b *actionBuilder) build(m httpMatch) action {
	r := b.rule
	b.out.name = r.Name
	b.addFilters(b.headerFilters(r.Headers)...)
	b.addCORS(r.CORS)
	switch {
	case r.broken:
		b.fail("a field is not converted")
	case r.Redirect != nil:
		b.addRedirect(*r.Redirect)
	case r.DirectResponse != nil:
		b.out.traffic = respond(r.DirectResponse.Status)
		b.out.traffic.DirectResponse.Body = r.DirectResponse.Body.String
		b.owner.Differs(r.field+".directResponse", "with an error status, other spellings of an exact path get 404")
	default:
		b.addBackends()
		b.addMirrors()
		b.addRewrite(m)
		b.addRetries()
	}
	if b.gateway == nil && !reflect.ValueOf(b.out.traffic).IsZero() {
		b.fail("a route in the mesh has no direct responses or rewrites by expression")
	}
	if b.err != nil {
		b.owner.Unsupported(r.field, "%v, so the rule answers 500", b.err)
		return action{name: r.Name}
	}
	return b.out
}

func (b *actionBuilder) reference(d destination) gatewayv1.BackendObjectReference {
	ref, err := b.backend(b.owner, object.HTTPRoute, d, b.site)
	b.err = cmp.Or(b.err, err)
	return ref
}

func (b *actionBuilder) addBackends() {
	if len(b.rule.Route) == 0 {
		b.fail("it has no destination")
	}
	for i, w := range b.rule.Route {
		ref := gatewayv1.HTTPBackendRef{Filters: b.headerFilters(w.Headers)}
		ref.BackendObjectReference = b.reference(w.Destination)
		if len(b.rule.Route) > 1 {
			ref.Weight = &w.Weight
		}
		b.out.rule.BackendRefs = append(b.out.rule.BackendRefs, ref)
		if b.gateway == nil {
			continue
		}
		own := b.gatewayTraffic(b.owner, w.Destination, b.gateway)
		switch {
		case i == 0:
			b.out.traffic = own
		case (own.BackendTLS == nil) != (b.out.traffic.BackendTLS == nil):
			b.fail("only some destinations use TLS without verification")
		case !reflect.DeepEqual(own, b.out.traffic):
			b.owner.Differs(b.rule.field, "the DestinationRule of the first destination applies to all of them")
		}
	}
}

func (b *actionBuilder) addMirrors() {
	const million = 1_000_000
	list := b.rule.Mirrors
	if b.rule.Mirror != nil {
		list = append([]mirror{{*b.rule.Mirror, b.rule.MirrorPercentage}}, list...)
	}
	for _, m := range list {
		filter := &gatewayv1.HTTPRequestMirrorFilter{BackendRef: b.reference(m.Destination)}
		if m.Percentage != nil {
			filter.Fraction = &gatewayv1.Fraction{Numerator: int32(math.Round(m.Percentage.Value * million / 100)), Denominator: new(int32(million))}
		}
		b.addFilters(gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestMirror, RequestMirror: filter})
		b.owner.Differs(b.rule.field, "do not rely on the suffix -shadow in the Host of a mirrored request")
	}
}

func fullPath(text string) *gatewayv1.HTTPPathModifier {
	if text == "" {
		return nil
	}
	return &gatewayv1.HTTPPathModifier{Type: gatewayv1.FullPathHTTPPathModifier, ReplaceFullPath: &text}
}

func (r redirect) filter() gatewayv1.HTTPRouteFilter {
	host, port, _ := strings.Cut(r.Authority, ":")
	return gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterRequestRedirect, RequestRedirect: &gatewayv1.HTTPRequestRedirectFilter{
		Scheme: optional(r.Scheme), Hostname: optional(gatewayv1.PreciseHostname(host)), Port: optional(cmp.Or(r.Port, parsePort(port))),
		Path: fullPath(r.URI), StatusCode: new(cmp.Or(r.Code, statusMoved)),
	}}
}

func (b *actionBuilder) addRedirect(r redirect) {
	if r.DerivePort == "FROM_REQUEST_PORT" {
		r.Port = b.port
	}
	if r.Scheme == "" && r.Port == 0 && b.port != 80 && b.port != 443 {
		b.owner.Differs(b.rule.field+".redirect", "Location has the port of the listener or Service")
	}
	b.addFilters(r.filter())
}

var (
	// wholePath matches the expressions that Envoy cannot find within a longer path.
	wholePath      = regexp.MustCompile(`^\^(?:[^|()]|\([^()]*\))*(?:\$|\(\.[*+]\))$`)
	groupReference = regexp.MustCompile(`\\([0-9])`)
)

func (b *actionBuilder) addRewrite(m httpMatch) {
	r := b.rule.Rewrite
	filter := gatewayv1.HTTPURLRewriteFilter{Hostname: optional(r.Authority)}
	switch prefix, isPrefix := m.prefix(); {
	case strings.ContainsAny(r.URI, "$?"), r.Regex != nil && (!wholePath.MatchString(r.Regex.Match) || strings.Contains(r.Regex.Rewrite, "$")):
		b.fail("a rewrite must match from ^ to $, and cannot insert $ or a query")
	case r.Regex != nil:
		b.out.traffic.Rewrites = []trafficv1.Rewrite{{Pattern: r.Regex.Match, Path: groupReference.ReplaceAllString(r.Regex.Rewrite, "$$$1")}}
	case r.URI == "", isPrefix && r.URI == prefix && !m.IgnoreCase:
	case !isPrefix:
		filter.Path = fullPath(r.URI)
	case b.gateway == nil && !m.IgnoreCase:
		filter.Path = &gatewayv1.HTTPPathModifier{Type: gatewayv1.PrefixMatchHTTPPathModifier, ReplacePrefixMatch: &r.URI}
		b.out.replacesPrefix = true
		b.owner.Differs(b.rule.field+".rewrite", "in the mesh, the prefix matches and replaces whole segments")
	default:
		pattern := regexp.QuoteMeta(prefix) + "(.*)"
		if m.IgnoreCase {
			pattern = "(?i)" + pattern
		}
		b.out.traffic.Rewrites = []trafficv1.Rewrite{{Pattern: pattern, Path: r.URI + "$1"}}
	}
	if filter.Hostname != nil || filter.Path != nil {
		b.addFilters(gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterURLRewrite, URLRewrite: &filter})
	}
}

// duration returns nil for no limit. The Gateway API has no fractions.
func duration(d *metav1.Duration) *gatewayv1.Duration {
	if d == nil || d.Duration == 0 {
		return nil
	}
	text := ""
	for _, part := range []time.Duration{d.Truncate(time.Second), (d.Duration % time.Second).Truncate(time.Millisecond)} {
		if part != 0 {
			text += part.String()
		}
	}
	return new(gatewayv1.Duration(text))
}

func (b *actionBuilder) addRetries() {
	const maxAttempts = 20
	r, field := b.rule.Retries, b.rule.field+".retries"
	timeouts := gatewayv1.HTTPRouteTimeouts{Request: duration(b.rule.Timeout)}
	switch {
	case r == nil:
	case r.Attempts == 0:
		b.owner.Differs(field, "Aether's default retries after connection failures still apply")
	case b.gateway == nil:
		b.out.rule.Retry = &gatewayv1.HTTPRouteRetry{Attempts: new(int(min(r.Attempts, maxAttempts))), Codes: retryCodes[gatewayv1.HTTPRouteRetryStatusCode](r.RetryOn)}
		b.owner.Differs(field, "retry needs Gateway API v1.7 or the experimental CRDs, and has no backoff in the mesh")
	default:
		b.out.traffic.Retry = &trafficv1.Retry{Attempts: new(min(r.Attempts, maxAttempts)), Codes: retryCodes[int32](r.RetryOn), Backoff: duration(r.Backoff)}
	}
	if r != nil && r.Attempts > 0 {
		b.owner.Differs(field, "only connection failures and the listed HTTP statuses are retried, but no gRPC statuses")
		if timeouts.Request == nil || r.PerTryTimeout != nil && r.PerTryTimeout.Duration < b.rule.Timeout.Duration {
			timeouts.BackendRequest = duration(r.PerTryTimeout)
		}
	}
	b.out.rule.Timeouts = optional(timeouts)
}

func retryCodes[T ~int | ~int32](retryOn string) (codes []T) {
	groups := map[string][]T{"5xx": {500, 501, 502, 503, 504}, "gateway-error": {502, 503, 504}, "retriable-4xx": {409}}
	for word := range strings.FieldsSeq(strings.ReplaceAll(retryOn, ",", " ")) {
		codes = append(codes, groups[word]...)
		if code, err := strconv.ParseInt(word, 10, 16); err == nil {
			codes = append(codes, T(code))
		}
	}
	return distinct(codes)
}
