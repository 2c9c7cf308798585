package nginx

import (
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// implemented lists the annotations that some setting reads. Many have an effect only next to another.
var implemented = strings.Fields(`
	affinity allowlist-source-range app-root auth-method auth-proxy-set-headers auth-realm auth-response-headers auth-secret
	auth-secret-type auth-signin auth-signin-redirect-param auth-snippet auth-tls-error-page auth-tls-match-cn
	auth-tls-pass-certificate-to-upstream auth-tls-secret auth-tls-verify-client auth-tls-verify-depth auth-type auth-url
	backend-protocol canary canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value canary-weight
	canary-weight-total configuration-snippet cors-allow-credentials cors-allow-headers cors-allow-methods cors-allow-origin
	cors-expose-headers cors-max-age custom-http-errors default-backend denylist-source-range enable-cors enable-global-auth
	force-ssl-redirect from-to-www-redirect limit-burst-multiplier limit-rpm limit-rps load-balance permanent-redirect
	permanent-redirect-code preserve-trailing-slash proxy-body-size proxy-buffer-size proxy-cookie-domain
	proxy-cookie-path proxy-next-upstream proxy-read-timeout proxy-redirect-from proxy-redirect-to
	proxy-send-timeout proxy-ssl-name proxy-ssl-secret proxy-ssl-server-name proxy-ssl-verify relative-redirects rewrite-target
	satisfy server-alias server-snippet session-cookie-domain session-cookie-expires session-cookie-max-age session-cookie-name
	session-cookie-path session-cookie-samesite session-cookie-secure ssl-passthrough ssl-redirect temporal-redirect
	temporal-redirect-code upstream-hash-by upstream-vhost use-regex whitelist-source-range x-forwarded-prefix`)

// tuning lists the annotations that tune nginx in ways for which Envoy has no need.
var tuning = strings.Fields(`
	affinity-canary-behavior affinity-mode auth-always-set-cookie auth-cache-duration auth-cache-key auth-keepalive
	auth-keepalive-requests auth-keepalive-share-vars auth-keepalive-timeout client-body-buffer-size connection-proxy-header
	enable-rewrite-log http2-push-preload mirror-host mirror-request-body modsecurity-transaction-id proxy-buffering
	proxy-buffers-number proxy-busy-buffers-size proxy-connect-timeout proxy-max-temp-file-size proxy-next-upstream-timeout
	proxy-next-upstream-tries proxy-request-buffering proxy-ssl-ciphers proxy-ssl-protocols proxy-ssl-verify-depth
	session-cookie-change-on-failure session-cookie-conditional-samesite-none ssl-prefer-server-ciphers upstream-hash-by-subset-size`)

// missing maps the annotations that Aether does not implement to what happens instead, unless they are off.
var missing = map[string]string{
	"auth-request-redirect":             "the header X-Auth-Request-Redirect always holds the request's path",
	"custom-headers":                    "the headers are not set; set them with more_set_headers in a configuration-snippet",
	"disable-proxy-intercept-errors":    "error pages also replace the responses of backends",
	"enable-opentelemetry":              "the MeshConfig decides whether requests are traced",
	"fastcgi-index":                     "FastCGI is not supported",
	"fastcgi-params-configmap":          "FastCGI is not supported",
	"limit-allowlist":                   "rate limits apply to all clients",
	"limit-connections":                 "the connections of a client are not limited",
	"limit-rate":                        "responses are not slowed down",
	"limit-rate-after":                  "responses are not slowed down",
	"limit-whitelist":                   "rate limits apply to all clients",
	"mirror-target":                     "requests are not mirrored; use an HTTPRoute with a RequestMirror filter",
	"opentelemetry-operation-name":      "spans keep their default name",
	"opentelemetry-trust-incoming-span": "the MeshConfig decides whether requests are traced",
	"service-upstream":                  "requests go directly to the Service's endpoints, and not to its cluster IP",
	"ssl-ciphers":                       "the host uses the Gateway's cipher suites",
	"stream-snippet":                    "the snippet is not served; use a TCPRoute or UDPRoute",
	"upstream-hash-by-subset":           "each key selects one endpoint, and not a subset",
	"use-port-in-redirects":             "the redirect to HTTPS has no port",
}

// firewall lists the annotations of ModSecurity.
var firewall = []string{"enable-modsecurity", "enable-owasp-core-rules", "modsecurity-snippet"}

// readRest reports the annotations that no setting has read.
func (r *reader) readRest() {
	names := slices.AppendSeq(slices.Collect(maps.Keys(r.values)), maps.Keys(r.in.class.Spec.DefaultAnnotations))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if r.read[name] || slices.Contains(implemented, name) || slices.Contains(tuning, name) {
			continue
		}
		value := strings.ToLower(r.text(name))
		off := value == "" || value == "false" || value == "off" || value == "0"
		switch instead, isMissing := missing[name]; {
		case slices.Contains(firewall, name):
			if !off {
				r.deny(name, "Aether has no web application firewall")
			}
		case name == "enable-access-log":
			if off {
				r.differs(name, "the MeshConfig decides whether requests are logged")
			}
		case name == "proxy-http-version":
			if value == "1.0" {
				r.differs(name, "backends get HTTP/1.1")
			}
		case !isMissing:
			r.unknown(name)
		case !off:
			r.differs(name, "%s", instead)
		}
	}
	r.otherPrefixes()
}

func (r *reader) unknown(name string) {
	hint := ""
	if near, exists := spelling.Nearest(name, implemented); exists {
		hint = "; did you mean " + near + "?"
	}
	r.report(report.ReasonSettingIgnored, name, "the annotation is unknown, and ingress-nginx ignores it too%s", hint)
}

// otherPrefixes reports the annotations that have a usual prefix other than the class's, unless they have both.
func (r *reader) otherPrefixes() {
	for _, full := range key.Sorted(r.in.object.Annotations, strings.Compare) {
		prefix, name, _ := strings.Cut(full, "/")
		usual := prefix == DefaultPrefix || prefix == "ingress.kubernetes.io"
		if _, both := r.values[name]; usual && !both && slices.Contains(implemented, name) {
			p := condition.Problemf(report.ReasonSettingIgnored, "the annotation is ignored, because the class reads the prefix %s; correct it, or set annotationPrefix in IngressParameters %s", r.in.prefix(), r.in.class.Parameters)
			r.in.findings = append(r.in.findings, p.At("%s", expansion.AnnotationField(full)))
		}
	}
}
