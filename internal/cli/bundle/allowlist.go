package bundle

import "strings"

// The allowlists. A string that none of them covers is masked, so a new field or flag is safe by default.

func set(words string) map[string]bool {
	out := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		out[word] = true
	}
	return out
}

// nameFields identify objects and hosts.
var nameFields = set(`name namespace kind group apiGroup apiVersion hostname hostnames host hosts nodeName serviceAccount
	serviceAccountName gatewayClassName ingressClassName controllerName controller secretName sectionName type reason`)

// plainFields are the other fields whose strings remain. An entry is a field's name, or parent.name.
var plainFields = set(`
	uid resourceVersion generateName creationTimestamp deletionTimestamp finalizers

	addresses.value allowHeaders allowMethods allowOrigins backendRequest backoff exposeHeaders from method mode operator releaseNamespace
	path.value protocol remove request scheme matchExpressions.values matchFields.values service wellKnownCACertificates
	matchExpressions.key matchFields.key absoluteTimeout sessionName lifetimeType pathType paths.path scope

	action additionalClasses addressHeader algorithms allow annotationPrefix audiences cidrs cipherSuites claim clientAuthentication
	contentType contentTypes cookieDomain deny dialect domain fromCookie fromHeader header headersWithUnderscores identityHeaders
	idle listFormat methods minVersion notMethods notPaths paths pattern per realm redirectScheme requestHeaders responseHeaders routeScopes sameSite
	scopes serverName source strictTransportSecurity trustedCIDRs unit upgrades userHeader
	noAuthPaths noTLSRedirectPaths satisfy signInParameter clientHeader curves maxVersion onInvalidMessage proxyProtocol.version
	largerBodies processor.response

	addressType addresses appProtocol clusterIP clusterIPs externalIPs externalName externalTrafficPolicy internalTrafficPolicy
	ipFamilies ipFamilyPolicy loadBalancerClass loadBalancerIP loadBalancerSourceRanges port sessionAffinity targetPort
	trafficDistribution zone

	capabilities.add audience conditionType containerName divisor dnsPolicy drop effect fieldPath image imagePullPolicy matchLabelKeys medium
	mismatchLabelKeys mountPath mountPropagation namespaces nodeAffinityPolicy nodeTaintsPolicy preemptionPolicy priorityClassName
	resource restartPolicy runtimeClassName schedulerName sizeLimit subPath terminationMessagePath terminationMessagePolicy
	tolerations.value topologyKey tolerations.key whenUnsatisfiable driver items.key secretKeyRef.key configMapKeyRef.key

	dir bind started streamAddr bootstrapAddr`)

// looseFields are the plainFields whose valid values can have a space, = or @. In the other fields, these
// characters show a misplaced value, such as a whole header in place of its name.
var looseFields = set(`value values path paths notPaths pattern realm contentType contentTypes strictTransportSecurity image audiences dir`)

// urlFields hold URLs or paths, which remain without their user information, query and fragment.
var urlFields = set(`url uri issuer issuers discoveryURL signInURL postLogoutURL authorizationEndpoint endSessionEndpoint
	path pathPrefix logoutPath redirectPath replaceFullPath replacePrefixMatch otelEndpoint`)

// plainMaps are the maps with arbitrary keys whose values remain.
var plainMaps = set(`labels matchLabels nodeSelector selector limits requests`)

// maskedMaps are the maps with arbitrary keys whose values are masked, unless plainAnnotation allows them.
var maskedMaps = set(`annotations defaultAnnotations options authorizationParameters contextExtensions volumeAttributes data stringData binaryData`)

// plainNginx are the annotations of ingress-nginx that hold a switch, a number, a name or a path.
var plainNginx = set(`
	affinity affinity-mode allowlist-source-range app-root auth-secret auth-secret-type auth-tls-secret auth-tls-verify-client
	auth-tls-verify-depth auth-type backend-protocol canary canary-by-cookie canary-by-header canary-weight canary-weight-total
	client-body-buffer-size cors-allow-credentials cors-allow-headers cors-allow-methods cors-allow-origin cors-expose-headers
	cors-max-age custom-http-errors default-backend denylist-source-range enable-access-log enable-cors enable-global-auth
	enable-modsecurity enable-owasp-core-rules force-ssl-redirect from-to-www-redirect limit-burst-multiplier limit-connections limit-rpm limit-rps
	global-rate-limit global-rate-limit-window
	load-balance permanent-redirect permanent-redirect-code preserve-trailing-slash proxy-body-size proxy-buffer-size
	proxy-buffering proxy-connect-timeout proxy-http-version proxy-next-upstream proxy-read-timeout proxy-request-buffering
	proxy-send-timeout proxy-ssl-name proxy-ssl-secret proxy-ssl-server-name proxy-ssl-verify relative-redirects rewrite-target
	satisfy server-alias service-upstream session-cookie-domain session-cookie-expires session-cookie-max-age session-cookie-name
	session-cookie-path session-cookie-samesite session-cookie-secure ssl-passthrough ssl-redirect temporal-redirect
	temporal-redirect-code upstream-vhost use-regex whitelist-source-range x-forwarded-prefix`)

// plainAnnotations are the other annotations whose values remain.
var plainAnnotations = set(`kubernetes.io/ingress.class ingressclass.kubernetes.io/is-default-class meta.helm.sh/release-name
	meta.helm.sh/release-namespace config.aether.io/applied-hash config.aether.io/migrated-from config.aether.io/retired-at
	config.aether.io/superseded-at config.aether.io/release`)

func plainAnnotation(field, key string) bool {
	if field == "defaultAnnotations" {
		return plainNginx[key]
	}
	prefix, name, _ := strings.Cut(key, "/")
	nginx := prefix == "nginx.ingress.kubernetes.io" || prefix == "ingress.kubernetes.io"
	return field == "annotations" && (plainAnnotations[key] || nginx && plainNginx[name])
}

// plainFlags are the flags of Aether's programs and of Envoy whose values remain.
var plainFlags = set(`
	access-log ack-deadline agent-selector bind cluster-name cni-bin-dir cni-conf-dir cni-socket concurrency config-path
	dedicated-gateways discovery-bootstrap-endpoint discovery-ca-bundle-path discovery-endpoint discovery-sa-token-path
	discovery-server-id discovery-trust-domain drain drain-delay drain-socket drain-strategy drain-time-s drain-timeout
	envoy-admin-socket envoy-bootstrap envoy-max-connections envoy-memory-limit envoy-probe-bind-address
	envoy-receive-buffer-kib envoy-stream-window-kib gateway-class host-port-gateway
	grpc-address health-probe-bind-address host-netns image image-pull-policy inspect-port last-good-dir log-level logs-enabled
	memory-limit mesh-config mesh-default-access mesh-domain mesh-enabled mesh-excluded-runtime-classes mesh-http mesh-memory
	metrics-bind-address mounted-registry-dir node-ips node-name node-selector otel-enabled otlp-ca-config-map otlp-ca-file
	otlp-endpoint otlp-server-name otlp-tls pod-ips pod-name proxy-id proxy-overlap proxy-template registrar-address
	rate-limit-store-installation rate-limit-store-secret rate-limit-store-timeout rate-limit-store-tls
	registrar-selector registry-backend release-name release-namespace scope shared-proxy-certificates shared-proxy-listeners
	shared-proxy-memory shared-proxy-selector spire-admin-socket spire-trust-domain spire-workload-socket startup-taint
	successor-timeout sync-interval timeout trace-export trace-sample-rate watch-namespaces webhook-bind-address
	webhook-certificate-dir webhook-configuration webhook-server-name xds-socket`)

// plainVariables are the environment variables whose values remain.
var plainVariables = set(`GOGC GOMAXPROCS GOMEMLIMIT COXSWAIN_DISCOVERY_BOOTSTRAP_PORT COXSWAIN_DISCOVERY_CA_BUNDLE_REFRESH
	COXSWAIN_DISCOVERY_CA_LIFETIME COXSWAIN_DISCOVERY_CA_MODE COXSWAIN_DISCOVERY_CA_SECRET COXSWAIN_DISCOVERY_CA_STEP_DEADLINE
	COXSWAIN_DISCOVERY_PORT COXSWAIN_DISCOVERY_SVID_TTL COXSWAIN_DISCOVERY_TRUST_DOMAIN`)
