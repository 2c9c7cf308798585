package nginx

import (
	"cmp"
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
	"aether.io/aether/internal/routing/condition"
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
		r.serverSnippet, r.locationSnippet, r.connections, r.compression, r.globalAuth, r.exemptions, r.firewall, r.checkKeys,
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
		if p.effect == closesIngress || p.effect == closesHost { // The key is left out instead.
			p.effect = ""
		}
		r.report(p.Reason, name, "%s", p.joined().Message)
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
	r.addDefaults("proxy-redirect-from", pair)
}

// addDefaults adds default annotations if they are usable together, and reports their findings at a key.
func (r *configReader) addDefaults(reportAt string, annotations map[string]string) {
	usable := r.try(reportAt, annotations) != nil
	if !usable {
		return
	}
	for name, value := range annotations {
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
