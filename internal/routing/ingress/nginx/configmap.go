package nginx

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// ConfigMapLabels selects the ConfigMaps of the chart of ingress-nginx.
const ConfigMapLabels = "app.kubernetes.io/name=ingress-nginx,app.kubernetes.io/component=controller"

// otherConfigMap matches the names of the chart's further ConfigMaps, which have the same labels.
var otherConfigMap = regexp.MustCompile(`-(?:tcp|udp|custom-add-headers|custom-proxy-headers|leader)$`)

// IsControllerConfigMap reports whether a ConfigMap has the labels or a usual name of the controller's settings.
func IsControllerConfigMap(o *corev1.ConfigMap) bool {
	labeled := o.Labels["app.kubernetes.io/name"] == "ingress-nginx" && o.Labels["app.kubernetes.io/component"] == "controller"
	return labeled && !otherConfigMap.MatchString(o.Name) || strings.HasSuffix(o.Name, "ingress-nginx-controller") || o.Name == "nginx-configuration"
}

// ClosingDirective starts the common snippet of a ConfigMap that has a restriction which is not converted.
const ClosingDirective = "return 503;"

// Settings holds the equivalents of the controller's ConfigMap.
type Settings struct {
	Ingress     configv1.IngressParametersSpec // without a Gateway and classes
	Gateway     configv1.GatewayParametersSpec
	Compression *trafficv1.Compression
	External    *configv1.ExternalAuth // the check for the Ingresses that have none of their own
	Blocked     []configv1.CIDR        // the clients to deny everywhere
	// Findings has an entry for each key that is not converted exactly. The reason UnsupportedSetting means that
	// the key could restrict access. The common snippet then answers 503.
	Findings []condition.Problem
}

// configReader reads the keys of a ConfigMap.
type configReader struct {
	Settings
	data     map[string]string
	fetch    func(key.Name) (*corev1.ConfigMap, error)
	snippet  []string
	clients  configv1.ClientPolicy
	backends configv1.BackendPolicy
}

// ReadConfigMap converts the data of the controller's ConfigMap. fetch returns another ConfigMap, or nil.
func ReadConfigMap(data map[string]string, fetch func(key.Name) (*corev1.ConfigMap, error)) *Settings {
	r := &configReader{data: data, fetch: fetch}
	r.Ingress.Dialect = configv1.IngressDialectNginx
	for _, step := range []func(){
		r.permissions, r.defaults, r.buffering, r.retryNonIdempotent, r.redirectEdit, r.hsts, r.blocks, r.proxies, r.headers,
		r.serverSnippet, r.locationSnippet, r.connections, r.compression, r.globalAuth, r.exemptions, r.checkKeys,
	} {
		step()
	}
	if slices.ContainsFunc(r.Findings, func(p condition.Problem) bool { return p.Reason == report.ReasonUnsupportedSetting }) {
		r.snippet = slices.Insert(r.snippet, 0, ClosingDirective)
	}
	if len(r.snippet) > 0 {
		r.Ingress.CommonSnippet = strings.Join(r.snippet, "\n") + "\n"
	}
	slices.SortStableFunc(r.Findings, func(a, b condition.Problem) int { return strings.Compare(a.Field, b.Field) })
	return &r.Settings
}

func (r *configReader) report(reason, name, format string, args ...any) {
	r.Findings = append(r.Findings, condition.Problemf(reason, format, args...).At("data[%s]", name))
}

func (r *configReader) differs(name, format string, args ...any) {
	r.report(report.ReasonBehaviorDiffers, name, format, args...)
}

func (r *configReader) unsupported(name, format string, args ...any) {
	r.report(report.ReasonUnsupportedSetting, name, format, args...)
}

func (r *configReader) text(name string) string {
	return strings.TrimSpace(r.data[name])
}

func (r *configReader) list(name string) (items []string) {
	for item := range strings.SplitSeq(r.text(name), ",") {
		if item = strings.TrimSpace(item); item != "" && !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	return items
}

func (r *configReader) flag(name string, unset bool) bool {
	text := r.text(name)
	value, err := strconv.ParseBool(text)
	if err != nil && text != "" {
		r.differs(name, "%q is neither true nor false, so the default applies", text)
	}
	return value || err != nil && unset
}

// seconds returns nil if the key is missing or invalid.
func (r *configReader) seconds(name string) *int32 {
	const week = 604_800
	text := r.text(name)
	if text == "" {
		return nil
	}
	d, err := parseTime(text)
	if err != nil {
		r.differs(name, "%v, so the default applies", err)
		return nil
	}
	return new(int32(min(d/time.Second, week)))
}

func (r *configReader) ranges(name string) (list []configv1.CIDR) {
	for _, item := range r.list(name) {
		if rule, err := parseAccess(false, item); err != nil || rule.all {
			r.unsupported(name, "%q is not an IP address or a CIDR", item)
		} else if cidr := configv1.CIDR(rule.cidr.String()); !slices.Contains(list, cidr) {
			list = append(list, cidr)
		}
	}
	return list
}

// try reads an Ingress that has the given annotations, and reports its findings at a key. It returns nil if the
// annotations would make paths answer 503.
func (r *configReader) try(name string, annotations map[string]string) *Ingress {
	o := &networkingv1.Ingress{}
	for short, value := range annotations {
		o.Annotations = put(o.Annotations, DefaultPrefix+"/"+short, value)
	}
	in, usable := Read(o, &expansion.Class{}, condition.Problem{}), true
	for _, p := range in.findings {
		usable = usable && p.Reason != report.ReasonUnsupportedSetting
		why, _, _ := strings.Cut(p.Message, ", so all paths")
		r.report(p.Reason, name, "%s", why)
	}
	if !usable {
		return nil
	}
	return in
}

// annotationDefaults lists the keys that are the default of the annotation with the same name.
var annotationDefaults = strings.Fields(`
	allowlist-source-range custom-http-errors denylist-source-range disable-proxy-intercept-errors force-ssl-redirect
	load-balance preserve-trailing-slash proxy-body-size proxy-cookie-domain proxy-cookie-path proxy-next-upstream
	proxy-next-upstream-tries proxy-read-timeout proxy-request-buffering proxy-send-timeout service-upstream ssl-redirect
	upstream-hash-by whitelist-source-range`)

func (r *configReader) defaults() {
	for _, name := range []string{"disable-access-log", "disable-http-access-log"} {
		disabled := r.flag(name, false)
		if disabled {
			r.Ingress.DefaultAnnotations = put(r.Ingress.DefaultAnnotations, "enable-access-log", "false")
		}
	}
	for _, name := range annotationDefaults {
		if value := r.text(name); value != "" && r.try(name, map[string]string{name: value}) != nil {
			r.Ingress.DefaultAnnotations = put(r.Ingress.DefaultAnnotations, name, value)
		}
	}
}

// redirectEdit converts two defaults that are valid only together.
func (r *configReader) redirectEdit() {
	pair := map[string]string{}
	for _, name := range []string{"proxy-redirect-from", "proxy-redirect-to"} {
		if value := r.text(name); value != "" {
			pair[name] = value
		}
	}
	usable := r.try("proxy-redirect-from", pair) != nil
	if !usable {
		return
	}
	for name, value := range pair {
		r.Ingress.DefaultAnnotations = put(r.Ingress.DefaultAnnotations, name, value)
	}
}

func (r *configReader) hsts() {
	age := cmp.Or(r.text("hsts-max-age"), "31536000")
	if _, err := strconv.ParseUint(age, 10, 64); err != nil {
		r.differs("hsts-max-age", "%q is not a number of seconds, so the default applies", age)
		age = "31536000"
	}
	value := "max-age=" + age
	if r.flag("hsts-include-subdomains", true) {
		value += "; includeSubDomains"
	}
	if r.flag("hsts-preload", false) {
		value += "; preload"
	}
	if !r.flag("hsts", true) {
		value = ""
	}
	if value != DefaultHSTS {
		r.Ingress.StrictTransportSecurity = &value
	}
}

// quote returns an argument of a directive.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(text) + `"`
}

// add adds directives to the common snippet, if they are supported.
func (r *configReader) add(name, directives string) {
	if r.try(name, map[string]string{"configuration-snippet": directives}) != nil {
		r.snippet = append(r.snippet, directives)
	}
}

func (r *configReader) blocks() {
	r.Blocked = r.ranges("block-cidrs")
	r.block("block-user-agents", "$http_user_agent")
	r.block("block-referers", "$http_referer")
}

// block converts the entries of an nginx map: regular expressions after ~ or ~*, and else texts in any case.
func (r *configReader) block(name, variable string) {
	const maxLength = 1000
	var groups []string
	for _, item := range r.list(name) {
		item = strings.Trim(item, `"'`)
		regex := "(?i:^" + regexp.QuoteMeta(item) + "$)"
		if rest, is := strings.CutPrefix(item, "~*"); is {
			regex = "(?i:" + rest + ")"
		} else if rest, is := strings.CutPrefix(item, "~"); is {
			regex = "(?:" + rest + ")"
		}
		if last := len(groups) - 1; last >= 0 && len(groups[last])+len(regex) < maxLength && check.Regex(whole(groups[last]+"|"+regex, false)) == nil {
			groups[last] += "|" + regex
		} else {
			groups = append(groups, regex)
		}
	}
	for _, regex := range groups {
		r.add(name, fmt.Sprintf("if (%s ~ %s) { return 403; }", variable, quote(regex)))
	}
}

// proxies converts the settings for the load balancers in front of the controller.
func (r *configReader) proxies() {
	const rangesKey, forwardedFor = "proxy-real-ip-cidr", "X-Forwarded-For"
	forwarded, realIP, ranges := r.flag("use-forwarded-headers", false), r.flag("enable-real-ip", false), r.ranges(rangesKey)
	header, full := cmp.Or(r.text("forwarded-for-header"), forwardedFor), r.flag("compute-full-forwarded-for", false)
	if r.flag("use-proxy-protocol", false) {
		r.clients.ProxyProtocol = &configv1.ProxyProtocol{Mode: new(configv1.ProxyProtocolRequire), TrustedCIDRs: ranges, UseDestinationPort: new(true)}
		realIP = false // the PROXY header supplies the address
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
	}
}

func (r *configReader) headers() {
	r.allowedHeaders()
	for _, name := range r.list("hide-headers") {
		if httprule.Manages(strings.ToLower(name), false) {
			r.report(report.ReasonSettingIgnored, "hide-headers", "the proxy manages the header %s itself", name)
		} else {
			r.add("hide-headers", "proxy_hide_header "+quote(name)+";")
		}
	}
	r.headersFrom("add-headers", r.differs, func(name, value string) string { return "more_set_headers " + quote(name+": "+value) + ";" })
	// A backend may trust a request header because the proxy replaces it.
	r.headersFrom("proxy-set-headers", r.unsupported, func(name, value string) string { return "proxy_set_header " + quote(name) + " " + quote(value) + ";" })
	if r.flag("proxy-add-original-uri-header", false) {
		r.add("proxy-add-original-uri-header", "proxy_set_header X-Original-URI $request_uri;")
	}
}

// headersFrom converts the headers in the ConfigMap that a key names.
func (r *configReader) headersFrom(name string, fail func(name, format string, args ...any), directive func(name, value string) string) {
	text := r.text(name)
	if text == "" {
		return
	}
	from, valid := key.ParseName(text)
	if !valid {
		fail(name, "%q is not the namespace and name of a ConfigMap", text)
		return
	}
	switch o, err := r.fetch(from); {
	case err != nil:
		fail(name, "ConfigMap %s cannot be read: %v", from, err)
	case o == nil:
		fail(name, "ConfigMap %s is not in the input", from)
	default:
		for _, header := range key.Sorted(o.Data, strings.Compare) {
			r.add(name, directive(header, o.Data[header]))
		}
	}
}

func (r *configReader) locationSnippet() {
	if text := r.text("location-snippet"); text != "" {
		r.add("location-snippet", text)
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

func (r *configReader) compression() {
	c, anyType := &trafficv1.Compression{}, false
	for _, coding := range []struct {
		enable, prefix string
		algorithm      trafficv1.CompressionAlgorithm
	}{{"enable-brotli", "brotli", trafficv1.CompressionBrotli}, {"use-gzip", "gzip", trafficv1.CompressionGzip}} {
		types, length := strings.Fields(strings.ToLower(r.text(coding.prefix+"-types"))), r.text(coding.prefix+"-min-length")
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

func (r *configReader) globalAuth() {
	const name = "global-auth-url"
	annotations := map[string]string{}
	for _, short := range []string{"auth-url", "auth-method", "auth-signin", "auth-signin-redirect-param", "auth-response-headers", "auth-snippet", "auth-request-redirect"} {
		annotations[short] = r.text("global-" + short)
	}
	if annotations["auth-url"] == "" {
		return
	}
	in := r.try(name, annotations)
	if in == nil {
		return
	}
	u, err := url.Parse(annotations["auth-url"])
	if err != nil || hostVariable.MatchString(annotations["auth-url"]) {
		r.unsupported(name, "one AuthPolicy for all hosts needs a URL without variables; set auth-url in defaultAnnotations instead")
		return
	}
	r.External = in.auth.external
	AddControllerHeaders(r.External)
	// Only the full DNS name of a Service identifies it without a namespace to start from.
	e := &expander{env: expansion.Env{Exists: func(key.Name) bool { return false }}}
	if b, inCluster := e.serviceAt("", u); inCluster {
		r.External.BackendRef = backendRef(in, b.Service, b.Port)
	} else {
		r.backends.AllowExternalNames, r.Gateway.Backends = new(true), &r.backends
	}
}

// checkKeys reports the keys that the catalog does not count as converted.
func (r *configReader) checkKeys() {
	for _, name := range key.Sorted(r.data, strings.Compare) {
		s, known := catalogIndex()[ConfigMapKey][name]
		switch {
		case r.text(name) == "":
		case !known:
			r.differs(name, "the key is unknown, and is not converted")
		case s.Support == Unnoticed:
			r.report(report.ReasonSettingIgnored, name, "the key is not converted, because it %s", s.Text)
		case !s.deviates(r.text):
		case s.Support == Unsupported:
			r.unsupported(name, "%s", s.Text)
		case s.Support == Partial:
			r.differs(name, "%s", s.Text)
		default:
			r.differs(name, "the key is not converted: %s", s.Text)
		}
	}
}
