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
		{"Chunked request bodies", "buffered, and sent with a length", "streamed without `Content-Length`, so some backends read an empty body", ""},
		{"Slow uploads", "the backend gets only complete requests", "they occupy the backend, and its early answer can cut off the body", ""},
		{"Early answers to uploads over HTTP/1.1", "reach the client", "the client can get a connection reset instead", ""},
		{"Early answers to uploads over HTTP/2", "reach the client", "some clients, such as curl 7.88, report a stream failure instead", ""},
		{"Many headers", "limited only by size", "at most 500, and each cookie counts over HTTP/2", "http.md#header-size"},
		{"Case of response header names", "kept over HTTP/1.1", "lower case", ""},
		{"`QUERY` without `Content-Type`", "forwarded", "400", ""},
		{"Upgrades other than WebSocket", "forwarded", "removed, unless `clients.upgrades` lists them", ""},
		{"Client timeouts", "60 s for headers, and 75 s between requests", "10 s for headers, and 1 hour between requests", "http.md#timeouts-and-connection-limits"},
		{"Unescaped non-ASCII characters in a query", "forwarded", "400 over HTTP/1.1", ""},
		{"Spelling of paths", "forwarded as sent", "dot segments are resolved and some characters are escaped, which breaks signed URLs", "http.md#request-normalization"},
		{
			"Other spellings of a protected path, such as `/ADMIN` or `/admin;x`", "served by another path",
			"404, because a backend could take them for the protected path", "authpolicy.md#other-spellings-of-a-path",
		},
		{
			"Incoming `Forwarded`, `X-Forwarded-User`, `-Access-Token`, `-Prefix` and the like", "forwarded",
			"dropped, unless the peer is in `clients.trustedProxies`", "http.md#trusted-proxies",
		},
		{"`X-Forwarded-Host` from a trusted proxy", "becomes the backend's `Host`", "`Host` is unchanged", ""},
		{"Destination port 443 in a PROXY header", "counts as HTTPS", "only the listener's port counts, so a redirect to HTTPS can loop", ""},
		{"`/healthz` of an unknown host", "200", "routed like any other path, so a load balancer's probe can get 404", ""},
	}
}

func backendDifferences() []Difference {
	return []Difference{
		{"Balancing", "round robin", "least request unless `load-balance` is `round_robin`, and failing endpoints are ejected", "backends.md#endpoint-ejection"},
		{"Default connect timeout and retries", "5 s, and three attempts", "1.5 s, and six attempts", "backends.md#retries"},
		{"Retries after the read timeout, or with a body above 1 MiB", "possible", "none, and the read timeout also covers connecting", "backends.md#retries"},
		{"Read and send timeouts", "separate", "the longer one applies in both directions", ""},
		{"An HTTP/2 backend that stops reading its whole connection", "has the time of `proxy-send-timeout`", "503 after the TCP keepalive time", "backends.md#limits"},
		{"A refused or reset connection to a backend", "502", "503", ""},
		{"`appProtocol` of a Service port", "ignored", "selects the protocol, except for upgrades, with `proxy-http-version`, or if `backend-protocol` asks for gRPC", "ingress-nginx.md#backends"},
		{
			"`proxy-ssl-secret`", "also applies to the host's other Ingresses, accepts a common name, and limits the chain's length",
			"applies to its own Ingress, needs a DNS name in the certificate, and accepts longer chains", "ingress-nginx.md#backends",
		},
		{"Copies with a body for an external mirror", "always sent", "dropped while the proxy first resolves the host", "ingress-nginx.md#mirrors"},
		{"Headers of a mirrored request", "those of the client", "those that the backend gets, and the `Host` of an external mirror has its port", "ingress-nginx.md#mirrors"},
		{"Unknown hosts", "reach the controller's default backend", "an empty 404, unless an Ingress serves all hosts", ""},
	}
}

func responseDifferences() []Difference {
	return []Difference{
		{"The backend's `Server` header", "removed", "reaches the client", ""},
		{"`X-Accel-Redirect` and the other `X-Accel-` headers", "obeyed and removed", "the client gets the backend's response as it is", ""},
		{"A 204 with a length above 0, or with chunked encoding", "forwarded", "502", ""},
		{"Bodies of the proxy's own responses", "HTML", "empty or plain text, and a denial on a path without a backend lacks the snippets' headers", ""},
		{"The 401 of a password check", "has neither", "can have `Cache-Control: no-store` and `X-Content-Type-Options: nosniff`", ""},
		{
			"Pages of `custom-http-errors`", "the client gets the page's status and headers",
			"the original status and headers stay, and the page's Service gets no `X-Service-Name` or `X-Service-Port`", "responses.md#error-pages",
		},
		{"`default-backend` in place of a Service without endpoints", "gets `X-Code: 503` and the other headers for a page", "gets the request without `X-Code`", ""},
	}
}

func settingDifferences() []Difference {
	return []Difference{
		{
			"External checks", "their cookies accompany only a success or a redirect, and an unreachable service gives 500",
			"their cookies always reach the client, and an unreachable service gives 503", "authpolicy.md#external-authorization",
		},
		{
			"Affinity cookies", "hold a hash, and sessions can move to new endpoints",
			"hold the endpoint's address, so sessions move once at the switch; they have `SameSite=Lax` by default, and `Secure` over HTTPS", "sessions.md",
		},
		{"Balancing and affinity of a canary", "its own annotations apply", "those of the main Ingress apply", ""},
		{"Rewritten paths", "decoded, with merged slashes, and a group is escaped in the query", "a group keeps the client's spelling", ""},
		{"`$request_uri`", "the client's spelling", "normalized, and in a response header it is the path after rewrites", "http.md#request-normalization"},
		{"A snippet's prefix location on a host with regular expressions", "hidden by the path `/`", "applies", ""},
		{"A snippet's directives for buffers, connections and retries", "apply", "reported as having no effect, which does not change the verdict", ""},
		{"Metrics", "`nginx_ingress_controller_*`", "other names, so rewrite your alerts and dashboards", "metrics.md"},
		{"Access logs", "`log-format-upstream`", "another format", "access-logs.md"},
	}
}
