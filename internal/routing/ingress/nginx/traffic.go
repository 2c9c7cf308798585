package nginx

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// upstream holds the settings for connections to backends.
type upstream struct {
	tls, http2 bool
	likeClient bool // only requests that arrive over TLS use it
	connection expansion.Upstream
	host       string // replaces the Host header; it may have variables
	fallback   string // the Service for error pages, and for backends without endpoints
	headersKiB uint32 // the size of response headers that must fit
}

// The defaults of ingress-nginx.
const (
	defaultMaxBody    = 1 << 20
	defaultTimeout    = 60 * time.Second
	defaultBurst      = 5
	defaultCookieName = "INGRESSCOOKIE"
)

func (r *reader) readTraffic() {
	in := r.in
	in.upstream, in.edits, in.maxBody = r.upstream(), r.edits(), defaultMaxBody
	in.streams = r.streamsBodies()
	if text := r.text("proxy-body-size"); text != "" {
		var err error
		if in.maxBody, err = parseSize(text); err != nil {
			r.deny("proxy-body-size", "%v", err)
		}
	}
	for _, text := range r.list("custom-http-errors") {
		switch code, err := strconv.ParseInt(text, 10, 32); {
		case err != nil || code < 400 || code > 599:
			r.differs("custom-http-errors", "%q is not a status from 400 to 599, so it gets no page", text)
		case !slices.Contains(in.errorCodes, int32(code)):
			in.errorCodes = append(in.errorCodes, int32(code))
		}
	}
	idle := max(r.duration("proxy-read-timeout", defaultTimeout), r.duration("proxy-send-timeout", 0))
	if r.text("proxy-read-timeout") == "" { // a short send timeout does not end the wait for a response
		idle = max(idle, defaultTimeout)
	}
	in.traffic = &trafficv1.TrafficPolicySpec{
		MaxActiveRequestsPerClient: r.activeLimit(),
		Timeouts:                   idleTimeout(idle), RateLimits: r.rateLimits(), SessionCookie: r.affinity(), LoadBalancer: r.balancer(),
	}
	r.readRetry()
	if in.upstream.tls && in.upstream.connection.TLS == nil {
		in.traffic.BackendTLS = &trafficv1.BackendTLS{InsecureSkipVerify: true}
		if name := r.text("proxy-ssl-name"); name != "" && r.flag("proxy-ssl-server-name", false) {
			in.traffic.BackendTLS.ServerName = new(gatewayv1.PreciseHostname(strings.ToLower(name)))
		}
	}
}

func idleTimeout(d time.Duration) *trafficv1.Timeouts {
	const maxNumber = 99_999 // in a Gateway API duration
	text := fmt.Sprintf("%ds", (d+time.Second-1)/time.Second)
	if d > maxNumber*time.Second {
		text = fmt.Sprintf("%dh%ds", d/time.Hour, d%time.Hour/time.Second)
	}
	return &trafficv1.Timeouts{Idle: new(gatewayv1.Duration(text))}
}

func (r *reader) upstream() (u upstream) {
	switch protocol := strings.ToUpper(r.text("backend-protocol")); protocol {
	case "", "HTTP":
	case "HTTPS", "GRPC", "GRPCS":
		u.tls, u.http2 = strings.HasSuffix(protocol, "S"), strings.HasPrefix(protocol, "GRPC")
	case "AUTO_HTTP":
		u.tls, u.likeClient = true, true
	default:
		r.deny("backend-protocol", "%q is not HTTP, HTTPS, AUTO_HTTP, GRPC or GRPCS", protocol)
	}
	u.tls = u.tls || r.flag("ssl-passthrough", false)
	u.connection = r.connection(u)
	u.fallback = r.text("default-backend")
	switch u.host = r.text("upstream-vhost"); {
	case u.host == "" || hostVariable.FindString(u.host) == u.host:
		u.host = ""
	case strings.Contains(u.host, "$"): // it is checked for each path
	case (route.Route{Name: "rule", Filters: route.Filters{Rewrite: route.Rewrite{Host: u.host}}}).Validate() != nil:
		r.deny("upstream-vhost", "%q is not a hostname", u.host)
	}
	if size, err := parseSize(cmp.Or(r.text("proxy-buffer-size"), "0")); err == nil {
		u.headersKiB = uint32(min(size>>10, math.MaxUint32))
	}
	return u
}

func (r *reader) rateLimits() (limits []trafficv1.RateLimit) {
	const maxRate, maxMultiplier = 1_000_000, 1000
	add := func(name string, unit trafficv1.RateLimitUnit) {
		if rate := r.number(name, 0, maxRate); rate > 0 {
			// nginx admits one request besides its burst.
			burst := rate*cmp.Or(r.number("limit-burst-multiplier", defaultBurst, maxMultiplier), defaultBurst) + 1
			limits = append(limits, trafficv1.RateLimit{Requests: rate, Unit: unit, Burst: &burst, Per: new(trafficv1.RateLimitPerClientAddress)})
		}
	}
	add("limit-rps", trafficv1.RateLimitSecond)
	add("limit-rpm", trafficv1.RateLimitMinute)
	return limits
}

// activeLimit reads limit-connections. nginx counts the requests in progress, and not idle connections.
func (r *reader) activeLimit() *int32 {
	const name = "limit-connections"
	limit, err := strconv.ParseUint(cmp.Or(r.text(name), "0"), 10, 31)
	switch {
	case err != nil:
		r.differs(name, "%q is not a number, so there is no limit", r.text(name))
	case limit == 0:
	case r.text("limit-allowlist") != "" || r.text("limit-whitelist") != "":
		r.differs(name, "the limit cannot exempt addresses, so it does not apply")
	default:
		return new(int32(limit))
	}
	return nil
}

func (r *reader) affinity() *trafficv1.SessionCookie {
	switch kind := r.text("affinity"); {
	case kind == "":
		return nil
	case !strings.EqualFold(kind, "cookie"):
		r.report(report.ReasonSettingIgnored, "affinity", "%q is not cookie, so the annotation is ignored", kind)
		return nil
	}
	c := &trafficv1.SessionCookie{Name: new(trafficv1.KeyName(cmp.Or(r.text("session-cookie-name"), defaultCookieName))), Secure: r.flag("session-cookie-secure", false)}
	if path := r.text("session-cookie-path"); path != "" {
		c.Path = &path
	}
	if domain := strings.TrimPrefix(strings.ToLower(r.text("session-cookie-domain")), "."); domain != "" {
		c.Domain = new(gatewayv1.PreciseHostname(domain))
	}
	if lifetime := r.duration("session-cookie-max-age", r.duration("session-cookie-expires", 0)); lifetime >= time.Second {
		c.MaxAgeSeconds = new(int32(lifetime / time.Second))
	}
	if c.MaxAgeSeconds != nil && r.text("session-cookie-max-age") == "" { // clients ignore Expires beside Max-Age
		r.differs("session-cookie-expires", "the cookie has Max-Age instead of Expires, with the same lifetime; use session-cookie-max-age")
	}
	for _, mode := range []string{"Lax", "Strict", "None"} {
		if strings.EqualFold(mode, r.text("session-cookie-samesite")) {
			c.SameSite = &mode
		}
	}
	return c
}

var hashVariable = regexp.MustCompile(`^\$\{?(?:(http|cookie|arg)_(\w+)|(\w+))\}?$`)

func (r *reader) balancer() *trafficv1.LoadBalancer {
	by := r.text("upstream-hash-by")
	if by == "" {
		if r.text("load-balance") == "round_robin" {
			return &trafficv1.LoadBalancer{Type: trafficv1.LoadBalancerRoundRobin}
		}
		return nil // the default prefers fast endpoints, as ewma does
	}
	hash := func(source trafficv1.HashSource, name string) *trafficv1.LoadBalancer {
		b := &trafficv1.LoadBalancer{Type: trafficv1.LoadBalancerConsistentHash, Hash: &trafficv1.HashKey{Source: source}}
		if name != "" {
			b.Hash.Name = new(trafficv1.KeyName(name))
		}
		return b
	}
	part := append(hashVariable.FindStringSubmatch(by), "", "", "", "")
	switch cmp.Or(part[1], part[3]) {
	case "http":
		return hash(trafficv1.HashHeader, headerName(part[2]))
	case "cookie":
		return hash(trafficv1.HashCookie, part[2])
	case "arg":
		return hash(trafficv1.HashQueryParameter, part[2])
	case "request_uri":
		return hash(trafficv1.HashHeader, route.Target)
	case "host":
		return hash(trafficv1.HashHeader, route.Authority)
	case "remote_addr", "binary_remote_addr":
	default:
		r.differs("upstream-hash-by", "the client's address selects the endpoint, because the key must be one header, cookie or query parameter, $request_uri, $host or $remote_addr")
	}
	return hash(trafficv1.HashClientAddress, "")
}
