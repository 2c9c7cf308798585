package nginx

import "slices"

// Difference is a way in which the dialect differs from ingress-nginx without a finding for an Ingress. Its JSON
// names appear in the output of aetherctl analyze and must not change.
type Difference struct {
	Topic        string `json:"topic"`
	IngressNginx string `json:"ingressNginx"`
	Aether       string `json:"aether"`
	Page         string `json:"-"` // the reference page with the details, if any
}

// GeneralDifferences returns the differences that apply even to an identical Ingress. Backquotes mark code.
func GeneralDifferences() []Difference {
	return slices.Concat(requestDifferences(), backendDifferences(), responseDifferences(), settingDifferences())
}

func requestDifferences() []Difference {
	return []Difference{
		{
			"Answers before the end of an upload", "usually reach the client",
			"can become an error, if the backend closes the connection without reading the body", "http.md#responses-during-an-upload",
		},
		{"A body above the limit that also fails a check", "413", "can get the check's denial", ""},
		{"Bodies of gRPC-Web calls to HTTP/2 backends, or on converted routes", "buffered", "streamed", "trafficpolicy.md#request-buffering"},
		{"A request with both a body and an allowed `Upgrade`", "forwarded whole", "the body waits until the backend accepts the upgrade", "backends.md#protocols"},
		{"Limits for headers", "8 KiB for the URL and for each header", "60 KiB in total and 500 headers, and each cookie counts over HTTP/2", "http.md#header-size"},
		{"A generated `X-Request-ID`", "32 hexadecimal digits", "a UUID with hyphens", ""},
		{"`#` or unescaped non-ASCII characters in an HTTP/1.1 URL, and `QUERY` without `Content-Type`", "forwarded", "400", ""},
		{"Upgrades other than WebSocket", "forwarded", "removed, unless the Gateway has `clients.allowAnyUpgrade`, which `migrate` sets; h2c and TLS are always removed", "http.md#upgrades"},
		{"Client timeouts", "60 s for headers, and 75 s between requests", "10 s for headers, and 1 hour between requests", "http.md#timeouts-and-connection-limits"},
		{"`TRACE`, an invalid escape such as `%zz`, and a header name with a dot", "405, 400, and the header is dropped", "forwarded", ""},
		{
			"Spelling of paths, also in `$request_uri`", "as sent",
			"dot segments are resolved, backslashes become slashes and some characters are escaped, which breaks signed URLs", "http.md#request-normalization",
		},
		{
			"Other spellings of a protected path, such as `/ADMIN` or `/admin;x`", "served by another path",
			"404, because a backend could take them for the protected path", "authpolicy.md#other-spellings-of-a-path",
		},
		{
			"Incoming `Forwarded`, `X-Forwarded-User`, `-Access-Token`, `-Prefix` and the like", "forwarded",
			"dropped, unless the peer is in `clients.trustedProxies`", "http.md#trusted-proxies",
		},
		{
			"`use-forwarded-headers`", "takes the host and scheme from any peer, also for `$best_http_host` and error pages",
			"takes them from trusted proxies, for backends and for the redirect of an HTTP listener to HTTPS", "ingress-nginx.md#behind-a-load-balancer",
		},
		{
			"`X-Forwarded-For` with invalid entries, or with 20 or more", "kept whole, and searched up to the first invalid entry",
			"shortened, so a later address can count as the client; `X-Original-Forwarded-For` has the whole list", "http.md#trusted-proxies",
		},
		{"`/healthz` of an unknown host", "200", "can be 404, unless `Host` is an address or `localhost`", "ingress-nginx.md#behind-a-load-balancer"},
	}
}

func backendDifferences() []Difference {
	return []Difference{
		{"Balancing", "round robin", "least request unless `load-balance` is `round_robin`, and failing endpoints are ejected", "backends.md#endpoint-ejection"},
		{
			"Default connect timeout and retries", "5 s, and three attempts",
			"1.5 s within the read timeout, and six attempts; no retry after the read timeout, or with a body above 1 MiB", "backends.md#retries",
		},
		{"Read and send timeouts", "separate", "the longer one applies in both directions", ""},
		{"An HTTP/2 backend that stops reading its whole connection", "has the time of `proxy-send-timeout`", "fails after the TCP keepalive time", "backends.md#limits"},
		{"`appProtocol` of a Service port", "ignored", "selects the protocol, except for upgrades, with `proxy-http-version`, or if `backend-protocol` asks for gRPC", "ingress-nginx.md#backends"},
		{
			"`proxy-ssl-secret`", "also applies to the host's other Ingresses, accepts a common name, and limits the chain's length",
			"applies to its own Ingress, needs a DNS name in the certificate, and accepts longer chains", "ingress-nginx.md#backends",
		},
		{
			"Mirrored requests", "have the client's headers",
			"have the backend's headers; an external mirror gets its port in `Host`, and no copies with a body until its name is resolved", "ingress-nginx.md#mirrors",
		},
	}
}

func responseDifferences() []Difference {
	return []Difference{
		{"The backend's headers", "names keep their case over HTTP/1.1, and `Server` is removed", "names are in lower case, and `Server` reaches the client", ""},
		{"`X-Accel-Redirect` and the other `X-Accel-` headers", "obeyed and removed", "the client gets the backend's response as it is", ""},
		{"A 204 with a length above 0, or with chunked encoding", "forwarded", "502", ""},
		{
			"The proxy's own responses", "HTML",
			"empty or plain text; a 401 can have `no-store` and `nosniff`, and a denial on a path without a backend lacks the snippets' headers", "",
		},
		{
			"Pages of `custom-http-errors`", "requested with the client's method and headers, and sent without the location's headers",
			"requested with `GET` and without credentials, limited to 2 s and 256 KiB, and sent with the location's headers", "ingress-nginx.md#error-pages",
		},
		{"`custom-headers` without `global-allowed-response-headers`", "503", "any header is set", "ingress-nginx.md#headers-from-a-configmap"},
	}
}

func settingDifferences() []Difference {
	return []Difference{
		{
			"Cookies of a successful external check", "accompany only a success or a redirect by default",
			"accompany every response of the backend", "authpolicy.md#external-authorization",
		},
		{"Denials by block lists, client certificates or a global snippet", "precede `global-auth-url`", "follow that check", ""},
		{"A backend's 401 with `global-auth-signin` and `custom-http-errors`", "leads to the sign-in", "does not", ""},
		{"`X-Scheme` of a check without `auth-method`", "the client's header", "the request's scheme", ""},
		{"The check of `global-auth-url`", "a denial has only its status, and a failure gives 500", "the client gets the service's denial, and a failure gives 503", ""},
		{
			"Affinity cookies", "hold a hash, and sessions can move to new endpoints",
			"hold the endpoint's address, so sessions move once at the switch; they have `Max-Age` instead of `Expires`, `SameSite=Lax` by default, and `Secure` over HTTPS", "sessions.md",
		},
		{
			"Balancing and affinity of a canary", "its own annotations apply, and one cookie keeps a client on it",
			"those of the main Ingress apply, and the client must also return the cookie `NAME-backend`", "sessions.md",
		},
		{
			"Rewritten paths", "decoded, with merged slashes, and a group is escaped in the query",
			"a group keeps the client's spelling, and `$request_uri` in a response header is the new path", "",
		},
		{"A snippet's prefix location on a host with regular expressions", "hidden by the path `/`", "applies", ""},
		{"A snippet's directives for buffers, idle connections and slow clients", "apply", "reported as having no effect, which does not change the verdict", ""},
		{"Metrics", "`nginx_ingress_controller_*`", "other names, so rewrite your alerts and dashboards", "metrics.md"},
		{"Access logs", "`log-format-upstream`", "another format", "access-logs.md"},
	}
}
