package nginx

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

// proxies converts the settings for the load balancers in front of the controller.
func (r *configReader) proxies() {
	const rangesKey, forwardedFor = "proxy-real-ip-cidr", "X-Forwarded-For"
	forwarded, realIP, ranges := r.flag("use-forwarded-headers", false), r.flag("enable-real-ip", false), r.ranges(rangesKey)
	header, full := cmp.Or(r.text("forwarded-for-header"), forwardedFor), r.flag("compute-full-forwarded-for", false)
	if r.flag("use-proxy-protocol", false) {
		r.clients.ProxyProtocol = &configv1.ProxyProtocol{Mode: new(configv1.ProxyProtocolRequire), TrustedCIDRs: ranges, UseDestinationPort: new(true)}
		realIP = false // the PROXY header supplies the address
		if len(ranges) > 0 && !slices.Contains(ranges, "0.0.0.0/0") {
			r.differs(rangesKey, "connections from other peers are closed, whereas ingress-nginx only ignores the address in their PROXY header; list all load balancers and nodes")
		}
	}
	if !forwarded && !realIP {
		return
	}
	if len(ranges) == 0 {
		ranges = []configv1.CIDR{"0.0.0.0/0"}
		r.differs(rangesKey, "every IPv4 client is trusted to state its own address; list the ranges of your proxies in clients.trustedProxies")
	}
	r.clients.TrustedProxies = &configv1.TrustedProxies{CIDRs: ranges, AddressOnly: !forwarded, ReplaceHost: forwarded}
	if !strings.EqualFold(header, forwardedFor) {
		r.clients.TrustedProxies.AddressHeader = configv1.ClientHeaderName(header)
	}
	if full && forwarded {
		r.add("compute-full-forwarded-for", "proxy_set_header X-Forwarded-For $full_x_forwarded_for;")
		r.differs("compute-full-forwarded-for", "the peer's address follows a comma without a space in X-Forwarded-For")
	}
}

func (r *configReader) connections() {
	c, b := &r.clients, &r.backends
	switch protocols := strings.Fields(r.text("ssl-protocols")); {
	case slices.Equal(protocols, []string{"TLSv1.3"}):
		c.TLS = &configv1.ClientTLS{MinVersion: new(configv1.TLS13)}
	case slices.ContainsFunc(protocols, func(p string) bool { return p != "TLSv1.2" && p != "TLSv1.3" }), len(protocols) == 1:
		r.differs("ssl-protocols", "clients can use TLS 1.2 and 1.3, and no other version")
	}
	r.ciphers()
	if r.flag("enable-underscores-in-headers", false) {
		c.HeadersWithUnderscores = new(configv1.UnderscoresAllow)
	}
	const defaultKiB, maxKiB, maxConnect = 60, 8192, 120
	if size := min(max(r.kibibytes("large-client-header-buffers"), r.kibibytes("proxy-buffer-size")), maxKiB); size > defaultKiB {
		c.MaxHeadersKiB = new(int32(size))
	}
	if c.IdleTimeoutSeconds = r.seconds("keep-alive"); c.IdleTimeoutSeconds != nil && *c.IdleTimeoutSeconds == 0 {
		c.IdleTimeoutSeconds = nil
		r.differs("keep-alive", "clients can still reuse their connections")
	}
	if idle := r.seconds("upstream-keepalive-timeout"); idle != nil && *idle > 0 {
		b.IdleTimeoutSeconds = idle
	} else if idle != nil {
		r.differs("upstream-keepalive-timeout", "connections to backends are still reused")
	}
	if timeout := r.seconds("proxy-connect-timeout"); timeout != nil && *timeout > 0 {
		b.ConnectTimeoutMilliseconds = new(min(*timeout, maxConnect) * 1000)
		if *timeout > maxConnect {
			r.differs("proxy-connect-timeout", "the timeout is %d seconds, which is the maximum", maxConnect)
		}
	}
	if *b != (configv1.BackendPolicy{}) {
		r.Gateway.Backends = b
	}
	c.AllowAnyUpgrade = new(true)
	r.Gateway.Clients = c
}

// kibibytes reads a size, or a number of buffers and their size.
func (r *configReader) kibibytes(name string) uint64 {
	total := uint64(1)
	for text := range strings.FieldsSeq(r.text(name)) {
		factor, err := parseSize(text)
		if err != nil {
			r.differs(name, "%v, so the default applies", err)
			return 0
		}
		total = min(total*min(factor, math.MaxUint32), math.MaxUint32)
	}
	return total >> 10
}

// compressedTypes is the default of gzip-types. That of brotli-types has one more.
const compressedTypes = `application/atom+xml application/javascript application/json application/rss+xml application/vnd.ms-fontobject
	application/x-font-ttf application/x-javascript application/x-web-app-manifest+json application/xhtml+xml application/xml
	font/opentype image/svg+xml image/x-icon text/css text/javascript text/plain text/x-component`

func (r *configReader) compression() {
	c, anyType := &trafficv1.Compression{}, false
	for _, coding := range []struct {
		enable, prefix, types string
		algorithm             trafficv1.CompressionAlgorithm
	}{
		{"enable-brotli", "brotli", compressedTypes + " application/xml+rss", trafficv1.CompressionBrotli},
		{"use-gzip", "gzip", compressedTypes, trafficv1.CompressionGzip},
	} {
		types, length := strings.Fields(strings.ToLower(cmp.Or(r.text(coding.prefix+"-types"), coding.types))), r.text(coding.prefix+"-min-length")
		if !r.flag(coding.enable, false) {
			continue
		}
		c.Algorithms, c.ContentTypes = append(c.Algorithms, coding.algorithm), append(c.ContentTypes, types...)
		if n, err := strconv.ParseUint(length, 10, 31); err == nil {
			c.MinBytes = new(int32(n))
		} else if length != "" {
			r.differs(coding.prefix+"-min-length", "%q is not a number of bytes, so the default applies", length)
		}
		const maxTypes = 31
		if slices.Contains(types, "*") || len(slices.Compact(slices.Sorted(slices.Values(c.ContentTypes)))) > maxTypes {
			anyType = true
			r.differs(coding.prefix+"-types", "only the common text types are compressed; list up to %d in the TrafficPolicy", maxTypes+1)
		}
	}
	if anyType {
		c.ContentTypes = nil
	} else if len(c.ContentTypes) > 0 { // nginx always compresses HTML
		c.ContentTypes = slices.Compact(slices.Sorted(slices.Values(append(c.ContentTypes, "text/html"))))
	}
	if len(c.Algorithms) > 0 {
		r.Compression = c
	}
}
