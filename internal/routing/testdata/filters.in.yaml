# Rule and backend filters, timeouts, rule names and invalid references in filters.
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
  - {name: other, port: 8080, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: https, port: 443, protocol: HTTPS, allowedRoutes: {namespaces: {from: All}}, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: a}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: b}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: spy}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: vault, name: spy}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: good, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: http}]
  hostnames: [good.example.com]
  rules:
  - name: headers
    matches: [{path: {value: /headers}}]
    filters:
    - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Set, value: "1"}, {name: x-set, value: ignored}, {name: Host, value: "a.example:81"}], add: [{name: X-Add, value: "2"}], remove: [X-Gone, x-gone]}}
    - {type: ResponseHeaderModifier, responseHeaderModifier: {set: [{name: X-Set, value: "3"}]}}
    backendRefs: [{name: a, port: 80}]
  - name: rewrite
    matches: [{path: {value: /rewrite}}]
    filters: [{type: URLRewrite, urlRewrite: {hostname: other.example.com, path: {type: ReplacePrefixMatch, replacePrefixMatch: /v2}}}]
    backendRefs: [{name: a, port: 80}]
  - name: mirrors
    matches: [{path: {value: /mirrors}}]
    filters:
    - {type: RequestMirror, requestMirror: {backendRef: {name: spy, port: 80}}}
    - {type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}, percent: 42}}
    - {type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}, fraction: {numerator: 1, denominator: 3}}}
    - {type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}, fraction: {numerator: 1, denominator: 2000000000}}}
    - {type: RequestMirror, requestMirror: {backendRef: {name: b, port: 80}, percent: 0}}
    backendRefs: [{name: a, port: 80}]
  - name: cors
    matches: [{path: {value: /cors}, method: PUT}]
    filters: [{type: CORS, cors: {allowOrigins: ["https://*.example.com"], allowMethods: [PUT]}}]
    backendRefs: [{name: a, port: 80}]
  - name: backends
    matches: [{path: {value: /backends}}]
    backendRefs:
    - {name: a, port: 80, weight: 3, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Set, value: "1"}]}}]}
    - {name: b, port: 80, weight: 1}
  - name: apart
    matches: [{path: {value: /apart}}]
    backendRefs:
    - {name: a, port: 80, weight: 3, filters: [{type: URLRewrite, urlRewrite: {hostname: a.example.com}}]}
    - {name: b, port: 80, weight: 1, filters: [{type: RequestMirror, requestMirror: {backendRef: {name: spy, port: 80}}}]}
  - {name: "10", matches: [{path: {value: /10}}], timeouts: {request: 1h30m}, backendRefs: [{name: a, port: 80}]}
  - {name: cors, matches: [{path: {value: /11}}], timeouts: {request: 2s, backendRequest: 500ms}, backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /12}}], timeouts: {request: 2s, backendRequest: 0s}, backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /13}}], timeouts: {request: 0s, backendRequest: 99999h99999h99999h99999h}, backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: moved, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [moved.example.com, "*.moved.example.com"]
  rules:
  - {name: nothing, matches: [{path: {value: /nothing}}], filters: [{type: RequestRedirect, requestRedirect: {}}]}
  - {name: https, matches: [{path: {value: /https}}], filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]}
  - {name: port, matches: [{path: {value: /port}}], filters: [{type: RequestRedirect, requestRedirect: {port: 8080, hostname: other.example.com, path: {type: ReplaceFullPath, replaceFullPath: /new}}}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: mirror-forbidden, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: http}]
  hostnames: [mirror-forbidden.example.com]
  rules:
  - filters: [{type: RequestMirror, requestMirror: {backendRef: {namespace: vault, name: spy, port: 80}}}]
    backendRefs: [{name: a, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: mirror-missing, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: http}]
  hostnames: [mirror-missing.example.com]
  rules:
  - filters: [{type: RequestMirror, requestMirror: {backendRef: {name: nobody, port: 80}}}]
    backendRefs: [{name: a, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: extension, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: http}]
  hostnames: [extension.example.com]
  rules:
  - {matches: [{path: {value: /ok}}], backendRefs: [{name: a, port: 80}]}
  - matches: [{path: {value: /rule}}]
    filters: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Auth, name: x}}, {type: RequestRedirect, requestRedirect: {}}]
  - matches: [{path: {value: /share}}]
    backendRefs:
    - {name: a, port: 80, weight: 3}
    - {name: b, port: 80, weight: 1, filters: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Auth, name: x}}]}
