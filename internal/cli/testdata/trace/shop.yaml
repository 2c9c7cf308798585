apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: https, protocol: HTTPS, port: 443, hostname: "*.example.com", tls: {certificateRefs: [{name: cert}]}}
  - {name: admin, protocol: HTTPS, port: 443, hostname: admin.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: legacy, protocol: HTTPS, port: 443, hostname: legacy.example.com, tls: {options: {example.com/a: b}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: redirect}
spec:
  parentRefs: [{name: web, sectionName: http}]
  hostnames: ["*.example.com"]
  rules:
  - filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web, sectionName: https}]
  hostnames: [shop.example.com]
  rules:
  - name: cart
    matches: [{path: {value: /api/cart}}]
    filters:
    - {type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /v2}}}
    - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Key, value: secret}]}}
    - {type: RequestMirror, requestMirror: {backendRef: {name: audit, port: 80}, percent: 5}}
    timeouts: {request: 10s}
    backendRefs: [{name: cart, port: 80, weight: 9}, {name: cart, port: 81, weight: 1}]
  - matches: [{path: {value: /api/cart}, headers: [{name: X-Canary, value: "true"}, {name: x_user, value: ann}]}]
    backendRefs: [{name: canary, port: 80}]
  - matches: [{path: {value: /api}, method: POST}, {path: {value: /api}, queryParams: [{name: v, value: "1"}]}]
    backendRefs: [{name: api, port: 80}]
  - matches: [{path: {value: /login}}]
    filters: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Login, name: sso}}]
    backendRefs: [{name: api, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop-copy}
spec:
  parentRefs: [{name: web, sectionName: https}]
  hostnames: [shop.example.com]
  rules:
  - matches: [{path: {value: /api/cart/}}]
    backendRefs: [{name: api, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: fallback}
spec:
  parentRefs: [{name: web, sectionName: https}]
  rules:
  - backendRefs: [{name: pages, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: broken}
spec:
  parentRefs: [{name: web, sectionName: https}]
  hostnames: [broken.example.com]
  rules:
  - matches: [{path: {type: RegularExpression, value: "/("}}, {path: {value: /valid}}]
    backendRefs: [{name: api, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: tenant, namespace: team}
spec:
  parentRefs: [{name: web, namespace: default}]
  hostnames: [team.example.com]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: typo}
spec:
  parentRefs: [{name: wep}]
  hostnames: [team.example.com]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: orders}
spec:
  parentRefs: [{name: web, sectionName: https}]
  hostnames: [grpc.example.com]
  rules:
  - matches: [{method: {service: shop.Orders}}]
    backendRefs: [{name: orders, port: 9000}]
  - matches: [{method: {service: shop.Orders, method: Cancel}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: rest}
spec:
  parentRefs: [{name: web, sectionName: https}]
  hostnames: [grpc.example.com]
---
apiVersion: v1
kind: Service
metadata: {name: cart}
spec:
  ports: [{port: 80}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: cart, labels: {kubernetes.io/service-name: cart}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [10.0.0.1]}, {addresses: [10.0.0.2]}, {addresses: [10.0.0.3], conditions: {ready: false}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: cart}
spec:
  targetRefs: [{group: "", kind: Service, name: cart}]
  validation: {hostname: cart.internal, wellKnownCACertificates: System}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: {name: login}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: fallback}]
