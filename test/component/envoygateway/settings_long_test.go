//go:build component && long

package envoygateway_test

const (
	backend  = `{group: gateway.envoyproxy.io, kind: Backend, name: `
	app      = `backendRefs: [` + backend + `plain, port: 9000}]`
	verified = `backendRefs: [` + backend + `verified, port: 9443}]`
	provider = `name: p, issuer: "` + issuerURL + `", audiences: [shop], claimToHeaders: [{claim: sub, header: X-User}, {claim: realm.groups, header: X-Groups}]`
	remote   = provider + `, remoteJWKS: {uri: "` + issuerURL + `/keys", ` + verified + `}`
	local    = provider + `, localJWKS: {type: Inline, inline: ${JWKS}}`
	admins   = `{action: Allow, principal: {jwt: {provider: p, claims: [{name: realm.groups, valueType: StringArray, values: [admins]}]}}}`
	office   = `{action: Allow, principal: {clientCIDRs: [10.0.0.0/8]}}`
	external = `extAuth: {headersToExtAuth: [x-badge], http: {` + app + `, path: /check, headersToBackend: [x-checked, "x-sso-*"]}}`
	login    = `oidc: {clientIDRef: {name: client}, clientSecret: {name: client}, cookieNames: {idToken: id}, scopes: [email], provider: {issuer: "` + issuerURL +
		`", authorizationEndpoint: "` + issuerURL + `/authorize", tokenEndpoint: "` + issuerURL + `/token", ` + verified + `}}, ` +
		`jwt: {providers: [{` + remote + `, extractFrom: {cookies: [id]}}]}, authorization: {rules: [` + admins + `]}`
	clientCertificates = `clientValidation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}`
)

// setting is the content of a policy.
type setting struct{ name, spec string }

// securitySettings holds SecurityPolicies. The names of those that must become denials start with closed.
var securitySettings = []setting{
	{"basic", `basicAuth: {users: {name: users}, forwardUsernameHeader: X-Login}`},
	{"key", `apiKeyAuth: {credentialRefs: [{name: keys}], extractFrom: [{headers: [x-key]}], forwardClientIDHeader: X-Login, sanitize: true}`},
	{"jwt", `jwt: {providers: [{` + remote + `}]}`},
	{"jwt-header", `jwt: {providers: [{` + local + `, extractFrom: {headers: [{name: X-Token}]}}]}`},
	{"jwt-cookie", `jwt: {providers: [{` + remote + `, extractFrom: {cookies: [token]}}]}`},
	{"jwt-group", `jwt: {providers: [{` + local + `}]}, authorization: {rules: [` + admins + `]}`},
	{"jwt-scope", `jwt: {providers: [{` + remote + `}]}, authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.1.0.0/16], jwt: {provider: p, scopes: [write]}}}]}`},
	{"check", external},
	{"check-query", `extAuth: {headersToExtAuth: [x-badge], statusOnError: 503, http: {` + app + `, path: "/check?path="}}`},
	{"allow", `authorization: {defaultAction: Allow}`},
	{"deny", `authorization: {defaultAction: Deny}`},
	{"ordered", `authorization: {rules: [{action: Allow, principal: {clientCIDRs: [10.1.1.0/24]}}, {action: Deny, principal: {clientCIDRs: [10.1.0.0/16]}}, ` + office + `]}`},
	{"blocklist", `authorization: {defaultAction: Allow, rules: [{action: Deny, principal: {clientCIDRs: [10.1.0.0/16]}}]}`},
	{"method", `authorization: {rules: [{action: Allow, operation: {methods: [POST]}, principal: {clientCIDRs: [10.0.0.0/8]}}]}`},
	{"cors", `cors: {allowOrigins: ["https://*.example.com"], allowMethods: [GET, POST], allowHeaders: [x-key], exposeHeaders: [etag], maxAge: 1m, allowCredentials: true}`},
	{"cors-basic", `cors: {allowOrigins: ["*"], allowMethods: ["*"], allowHeaders: ["*"]}, basicAuth: {users: {name: users}}`},
	{"closed-header", `authorization: {rules: [{action: Allow, principal: {headers: [{name: x-badge, values: [staff]}]}}]}`},
	{"closed-optional", `jwt: {optional: true, providers: [{` + remote + `}]}, authorization: {rules: [` + office + `, ` + admins + `]}`},
}

// trafficSettings holds BackendTrafficPolicies. It lacks consistentHash, on which the file provider panics.
var trafficSettings = []setting{
	{"compress", `compressor: [{type: Brotli, brotli: {}}, {type: Gzip, gzip: {}}]`},
	{"compress-off", `compressor: [{type: Gzip}]`},
	{"retry", `retry: {numRetries: 1}`},
	{"retry-reset", `retry: {retryOn: {triggers: [reset], httpStatusCodes: [503]}}`},
	{"retry-gateway", `retry: {numRetries: 3, retryOn: {triggers: [gateway-error]}}`},
	{"buffer", `requestBuffer: {limit: 1Ki}`},
	{"balance", `loadBalancer: {type: RoundRobin}, circuitBreaker: {maxConnections: 100}`},
	{"page", `responseOverride: [{match: {statusCodes: [{type: Range, range: {start: 404, end: 406}}]}, response: {statusCode: 418, body: {type: Inline, inline: "page: lost"}}}]`},
	{"page-denied", `responseOverride: [{match: {statusCodes: [{type: Value, value: 403}, {type: Value, value: 503}]}, response: {contentType: text/html, body: {type: Inline, inline: "page: sorry"}}}]`},
}

// actions holds the filters and backends of rules.
var actions = []string{
	app, app, app, verified,
	`backendRefs: [` + backend + `unverified}]`,
	filter("whole") + ", " + app,
	filter("part") + ", " + app,
	filter("closed"),
	`filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplaceFullPath, replaceFullPath: "/index.php?page=1"}}}], ` + app,
	`filters: [{type: URLRewrite, urlRewrite: {hostname: inner.example.com, path: {type: ReplaceFullPath, replaceFullPath: /inner}}}], ` + app,
	`filters: [{type: RequestRedirect, requestRedirect: {scheme: https, hostname: example.org, path: {type: ReplaceFullPath, replaceFullPath: /moved}}}]`,
	`filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Set, value: a}], add: [{name: X-Tier, value: b}], remove: [Origin]}}, ` +
		`{type: ResponseHeaderModifier, responseHeaderModifier: {set: [{name: X-Frame-Options, value: DENY}], remove: [Server]}}], ` + app,
}

func filter(name string) string {
	return `filters: [{type: ExtensionRef, extensionRef: {group: gateway.envoyproxy.io, kind: HTTPRouteFilter, name: ` + name + `}}]`
}

// Envoy Gateway itself uses port 8081.
const openPort, officePort, mutualPort, directPort, cdnPort, proxiedPort = 8080, 8090, 8443, 8091, 8092, 8093

// listener is a listener with its policies. They target the Gateway if both have the same name.
type listener struct {
	gateway, name              string
	port                       int
	clients, security, traffic string
}

const (
	onlyOffice    = `authorization: {rules: [` + office + `]}`
	officeTraffic = `compressor: [{type: Gzip, gzip: {}}], retry: {retryOn: {httpStatusCodes: [503]}}`
	oneHop        = `clientIPDetection: {xForwardedFor: {numTrustedHops: 1}}`
	relaxed       = `clientIPDetection: {xForwardedFor: {trustedCIDRs: [127.0.0.0/8, 192.0.2.0/24]}}, ` +
		`path: {disableMergeSlashes: true, escapedSlashesAction: KeepUnchanged}, headers: {withUnderscoresAction: DropHeader}`
)

var separateListeners = []listener{
	{"office", "office", officePort, oneHop + `, healthCheck: {path: /healthz}`, onlyOffice, officeTraffic},
	{"office", "open", openPort, oneHop, `cors: {allowOrigins: ["https://app.example.com"]}`, `timeout: {tcp: {connectTimeout: 10s}}`},
	{"office", "mutual", mutualPort, oneHop + `, tls: {minVersion: "1.3", ` + clientCertificates + `}`, external, ""},
	{"direct", "direct", directPort, "", "", ""},
	{"cdn", "cdn", cdnPort, `clientIPDetection: {customHeader: {name: X-Client}}, headers: {withUnderscoresAction: Allow}`, "", ""},
	{"proxied", "proxied", proxiedPort, `proxyProtocol: {}`, "", ""},
}

var mergedListeners = []listener{
	{"office", "office", officePort, relaxed + `, healthCheck: {path: /healthz}`, onlyOffice, officeTraffic},
	{"open", "open", openPort, relaxed, "", ""},
	{"mutual", "mutual", mutualPort, relaxed + `, tls: {maxVersion: "1.2", ciphers: [ECDHE-ECDSA-AES256-GCM-SHA384], ecdhCurves: [P-256], ` + clientCertificates + `}`, external, ""},
}
