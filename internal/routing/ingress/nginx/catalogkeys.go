package nginx

// appliedKeys returns the keys that [ReadConfigMap] converts.
func appliedKeys() []settingGroup {
	const test = "TestEachConvertedKeyHasAnEffect"
	return []settingGroup{
		group(Converted, `custom-http-errors denylist-source-range disable-proxy-intercept-errors force-ssl-redirect load-balance
			preserve-trailing-slash proxy-body-size proxy-cookie-domain proxy-cookie-path proxy-next-upstream
			proxy-next-upstream-tries proxy-read-timeout proxy-redirect-from proxy-redirect-to proxy-request-buffering
			proxy-send-timeout service-upstream ssl-redirect whitelist-source-range`,
			"becomes an entry of defaultAnnotations").testedBy(test),
		group(Converted, `allow-snippet-annotations`, "becomes allowSnippets").testedBy("TestKeysLimitAnnotations"),
		group(Converted, `annotations-risk-level`, "becomes maxAnnotationRisk").testedBy("TestKeysLimitAnnotations"),
		group(Converted, `allow-cross-namespace-resources`, "becomes allowCrossNamespaceResources").testedBy("TestKeysLimitAnnotations"),
		group(Partial, `retry-non-idempotent=false`, "an Ingress with its own proxy-next-upstream must list non_idempotent there").testedBy(test),
		group(Converted, `hsts hsts-include-subdomains hsts-max-age hsts-preload`,
			"becomes strictTransportSecurity").testedBy(test),
		group(Converted, `add-headers hide-headers`, "becomes the block http of commonSnippet; add-headers gives a warning about unknown hosts").testedBy(test),
		group(Converted, `block-referers block-user-agents compute-full-forwarded-for location-snippet
			proxy-add-original-uri-header proxy-set-headers`,
			"becomes a part of commonSnippet").testedBy(test),
		group(Converted, `server-snippet`,
			"directives for responses become the block server of commonSnippet, with a warning; those that can restrict access are unsupported").testedBy(test),
		group(Converted, `global-allowed-response-headers`, "becomes allowedResponseHeaders").testedBy(test),
		group(Converted, `enable-real-ip forwarded-for-header proxy-real-ip-cidr use-forwarded-headers`,
			"becomes clients.trustedProxies in the GatewayParameters").testedBy(test),
		group(Converted, `enable-underscores-in-headers keep-alive large-client-header-buffers proxy-buffer-size ssl-ciphers ssl-protocols
			use-proxy-protocol`,
			"becomes a field of clients in the GatewayParameters").testedBy(test),
		group(Converted, `proxy-connect-timeout upstream-keepalive-timeout`,
			"becomes a field of backends in the GatewayParameters").testedBy(test),
		group(Converted, `brotli-min-length brotli-types gzip-min-length gzip-types`,
			"becomes a TrafficPolicy for the Gateway").testedBy(test),
		group(Converted, `global-auth-url global-auth-method global-auth-response-headers global-auth-signin global-auth-signin-redirect-param
			global-auth-snippet global-auth-request-redirect`,
			"becomes an AuthPolicy for the Gateway").testedBy(test),
		group(Converted, `no-auth-locations no-tls-redirect-locations`, "becomes noAuthPaths or noTLSRedirectPaths in the IngressParameters").testedBy(test),
		group(Converted, `enable-modsecurity enable-owasp-modsecurity-crs modsecurity-snippet`,
			"becomes the default firewall of Ingresses; custom rules are unsupported").testedBy("TestFirewallSettings"),
		group(Converted, `block-cidrs`, "becomes a binding AuthPolicy for the Gateway").testedBy(test),

		group(Partial, `enable-brotli=false use-gzip=false`,
			"the key becomes a TrafficPolicy for the Gateway, which also compresses statuses other than 200, 403 and 404").testedBy(test),
		group(Partial, `disable-access-log=false disable-http-access-log=false`,
			"the key becomes a default for enable-access-log, so it covers only the paths of Ingresses; a MeshConfig decides about other requests").testedBy(test),
		group(Partial, `allowlist-source-range upstream-hash-by`,
			"the key becomes an entry of defaultAnnotations, although ingress-nginx ignores it").testedBy(test),
	}
}

// differingKeys returns the keys for Ingresses, requests and telemetry that Aether lacks.
func differingKeys() []settingGroup {
	return []settingGroup{
		group(Differs, `annotation-value-word-blocklist`, "the values of annotations are not filtered; snippets are never executed"),
		group(Differs, `strict-validate-path-type=false`, "Aether accepts special characters in paths of every type"),
		group(Differs, `allow-backend-server-header=true server-tokens`, "clients get the backend's header Server; remove it with hide-headers"),
		group(Differs, `default-type=text/html`, "set default_type in commonSnippet"),
		group(Differs, `forwarded-host-header=X-Forwarded-Host forwarded-for-proxy-protocol-header=X-Forwarded-For-Proxy-Protocol`,
			"the proxy reads no header of another name"),
		group(Differs, `generate-request-id=true`, "every request gets an ID"),
		group(Differs, `global-auth-always-set-cookie=true`, checkCookies).onlyWith("global-auth-url"),
		group(Differs, `global-auth-cache-key global-auth-cache-duration`, noCheckCache).onlyWith("global-auth-cache-key"),
		group(Differs, `gzip-level brotli-level gzip-disable`, "compression has a fixed level, and does not depend on the user agent"),
		group(Differs, `http-redirect-code=308`, "the redirect to HTTPS has the status 308"),
		group(Differs, `ignore-invalid-headers=true`, "headers with invalid names are rejected"),
		group(Differs, `limit-req-status-code=503 limit-conn-status-code=503`, "a limit of an Ingress answers 503"),
		group(Differs, `limit-conn-zone-variable=$binary_remote_addr`, "rate limits count for each client address"),
		group(Differs, `nginx-status-ipv4-whitelist nginx-status-ipv6-whitelist`, "there is no page /nginx_status"),
		group(Differs, `proxy-ssl-location-only=true`, "the TLS settings for backends apply to the paths of their own Ingress"),
		group(Differs, `relative-redirects=false`, "redirects have absolute URLs, unless an Ingress has the annotation"),
		group(Differs, `use-geoip2=false`, "there are no GeoIP variables"),
		group(Differs, `access-log-params access-log-path disable-stream-access-log
			enable-access-log-for-default-backend enable-auth-access-log enable-syslog=false http-access-log-path
			log-format-escape-json log-format-escape-none log-format-stream log-format-upstream skip-access-log-urls
			stream-access-log-path syslog-host syslog-port enable-opentelemetry=false opentelemetry-config
			opentelemetry-operation-name opentelemetry-trust-incoming-span otel-max-export-batch-size otel-max-queuesize
			otel-sampler otel-sampler-parent-based otel-sampler-ratio otel-schedule-delay-millis otel-service-name
			otlp-collector-host otlp-collector-port
			jaeger-baggage-header jaeger-collector-host jaeger-collector-port jaeger-debug-header jaeger-endpoint jaeger-propagation-format
			jaeger-sampler-host jaeger-sampler-param jaeger-sampler-port jaeger-sampler-type jaeger-service-name
			jaeger-trace-baggage-header-prefix jaeger-trace-context-header-name`,
			"a MeshConfig configures logs and traces"),
	}
}

// differingConnectionKeys returns the keys for connections and TLS that Aether lacks.
func differingConnectionKeys() []settingGroup {
	return []settingGroup{
		group(Differs, `client-header-timeout=10`, "a client has 10 seconds to send its headers"),
		group(Differs, `client-body-timeout`, "proxy-read-timeout also limits the pauses in a request body"),
		group(Differs, `client-header-buffer-size=1k http2-max-field-size http2-max-header-size grpc-buffer-size-kb=0`,
			"clients.maxHeadersKiB in the GatewayParameters limits the size of headers"),
		group(Differs, `keep-alive-requests http2-max-requests=0`, "a client connection is not closed after this number of requests"),
		group(Differs, `http2-max-concurrent-streams=100`, "a client connection has at most 100 streams"),
		group(Differs, `use-http2=true`, "HTTPS listeners always offer HTTP/2"),
		group(Differs, `max-worker-connections max-worker-open-files`, "clients.connectionLimit in the GatewayParameters limits connections"),
		group(Differs, `worker-shutdown-timeout`, "drainSeconds in the GatewayParameters decides how long old connections last"),
		group(Differs, `upstream-keepalive-connections upstream-keepalive-requests upstream-keepalive-time`,
			"connections to backends are reused without this limit"),
		group(Differs, `proxy-protocol-header-timeout`, "the time for a PROXY header is fixed"),
		group(Differs, `proxy-stream-next-upstream proxy-stream-next-upstream-timeout proxy-stream-next-upstream-tries proxy-stream-responses
			proxy-stream-timeout`,
			"TCPRoutes and UDPRoutes have their own timeouts and retries"),
		group(Differs, `disable-ipv6=false bind-address-ipv4 bind-address-ipv6`, "the Gateway's Service decides the addresses and their families"),
		group(Differs, `disable-ipv6-dns=false`, "external names can resolve to IPv6 addresses"),
		group(Differs, `enable-ocsp=false`, "OCSP responses are not stapled"),
		group(Differs, `ssl-dh-param`, "there are no DHE cipher suites"),
		group(Differs, `ssl-ecdh-curve=auto`, "the Gateway has fixed curves"),
		group(Differs, `ssl-early-data=false`, "TLS over TCP accepts no early data"),
		group(Differs, `ssl-reject-handshake=false`, "unknown server names get the default certificate"),
		group(Differs, `ssl-buffer-size ssl-session-cache ssl-session-cache-size ssl-session-ticket-key ssl-session-tickets ssl-session-timeout`,
			"Envoy decides the size of TLS records and the resumption of sessions"),
	}
}

// otherKeys returns the keys that can restrict access, and those that go unnoticed.
func otherKeys() []settingGroup {
	return []settingGroup{
		group(Unsupported, `bind-address=off`, "a Gateway listens on all addresses of its proxies"),
		group(Unsupported, `http-snippet=off main-snippet=off`, "only location-snippet is converted"),
		group(Unsupported, `plugins=off`, "Lua plugins are not supported"),

		group(Unnoticed, `worker-processes worker-cpu-affinity reuse-port enable-multi-accept enable-aio-write enable-serial-reloads`,
			"concerns how nginx schedules its work"),
		group(Unnoticed, `lua-shared-dicts map-hash-bucket-size proxy-headers-hash-bucket-size proxy-headers-hash-max-size
			server-name-hash-bucket-size server-name-hash-max-size variables-hash-bucket-size variables-hash-max-size`,
			"sizes an internal table of nginx"),
		group(Unnoticed, `debug-connections error-log-level error-log-path`, "concerns only the error log of nginx"),
		group(Unnoticed, `geoip2-autoreload-in-minutes`, "applies only with use-geoip2, which has its own finding"),
		group(Unnoticed, `app-root upstream-hash-by-subset upstream-hash-by-subset-size use-geoip`, "has no effect in ingress-nginx v1.15"),
	}
}
