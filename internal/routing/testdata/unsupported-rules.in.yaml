# An invalid rule returns 500 and is named in status. An invalid match is omitted.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: a}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: partly, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [partly.example.com]
  rules:
  - {matches: [{path: {value: /ok}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /filter}}], filters: [{type: RequestHeaderModifier, requestHeaderModifier: {remove: [Content-Length]}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {type: RegularExpression, value: "/("}}, {path: {value: /beside}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{method: CONNECT}, {path: {value: /tunnel}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /again}}], retry: {backoff: soon}, backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /sticky}}], sessionPersistence: {sessionName: "a; Domain=example.com"}, backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /auth}}], filters: [{type: ExternalAuth, externalAuth: {protocol: HTTP, backendRef: {name: a, port: 80}}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: wholly, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [wholly.example.com]
  rules:
  - {matches: [{path: {value: /both}}], filters: [{type: RequestRedirect, requestRedirect: {}}, {type: URLRewrite, urlRewrite: {}}]}
  - {matches: [{path: {type: Glob, value: /x}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: combined, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [combined.example.com]
  rules:
  - {name: fine, matches: [{path: {value: /ok}}], backendRefs: [{name: a, port: 80}]}
  - {name: redirected, filters: [{type: RequestRedirect, requestRedirect: {}}], backendRefs: [{name: a, port: 80}]}
  - name: mirrored
    filters: [{type: RequestRedirect, requestRedirect: {}}, {type: RequestMirror, requestMirror: {backendRef: {name: a, port: 80}}}]
  - name: a-backend-redirects-what-the-rule-rewrites
    filters: [{type: URLRewrite, urlRewrite: {hostname: other.example.com}}]
    backendRefs: [{name: a, port: 80, filters: [{type: RequestRedirect, requestRedirect: {}}]}]
  - {name: twice, filters: [{type: CORS, cors: {}}, {type: CORS, cors: {}}], backendRefs: [{name: a, port: 80}]}
  - name: exact
    matches: [{path: {value: /a}}, {path: {type: Exact, value: /b}}]
    filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /}}}]
    backendRefs: [{name: a, port: 80}]
  - {name: status, filters: [{type: RequestRedirect, requestRedirect: {statusCode: 304}}]}
  - {name: scheme, filters: [{type: RequestRedirect, requestRedirect: {scheme: ftp}}]}
  - {name: path-type, filters: [{type: RequestRedirect, requestRedirect: {path: {type: ReplaceSuffix}}}]}
  - {name: set-and-removed, filters: [{type: ResponseHeaderModifier, responseHeaderModifier: {set: [{name: X, value: "1"}], remove: [x]}}], backendRefs: [{name: a, port: 80}]}
  - {name: empty, filters: [{type: URLRewrite}], backendRefs: [{name: a, port: 80}]}
  - {name: of-a-backend, backendRefs: [{name: a, port: 80, filters: [{type: Unheard, extensionRef: {group: "", kind: ConfigMap, name: x}}]}]}
