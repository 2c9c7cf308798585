# Precedence of TrafficPolicies, their clusters and filters, and their status.
kind: GatewayClass
metadata: {name: ours}
spec: {controllerName: config.aether.io/gateway-controller}
---
kind: Gateway
metadata: {namespace: shop, name: web}
spec:
  gatewayClassName: ours
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: internal, protocol: HTTP, port: 80, hostname: internal.example.com}
---
kind: Service
metadata: {namespace: shop, name: cart}
spec: {ports: [{port: 80}]}
---
kind: HTTPRoute
metadata: {namespace: shop, name: cart}
spec:
  parentRefs: [{name: web}]
  hostnames: [shop.example.com, internal.example.com]
  rules:
  - name: login
    matches: [{path: {value: /login}}]
    backendRefs: [{name: cart, port: 80}]
  - name: report
    matches: [{path: {value: /report}}]
    timeouts: {request: 0s}
    backendRefs: [{name: cart, port: 80}]
  - name: broken
    matches: [{path: {value: /broken}}]
    backendRefs: [{name: cart, port: 80}]
---
kind: TrafficPolicy
metadata: {namespace: shop, name: gateway}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  timeouts: {request: 10m}
  loadBalancer: {type: ConsistentHash, hash: {source: Header, name: x-user}}
  circuitBreaker: {maxRequests: 100}
  healthCheck: {http: {path: /healthz}}
---
kind: TrafficPolicy
metadata: {namespace: shop, name: listener}
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: internal}
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: missing}
  - {group: gateway.networking.k8s.io, kind: GRPCRoute, name: cart}
  maxRequestBodyKiB: 1
---
kind: TrafficPolicy
metadata: {namespace: shop, name: login}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: login}]
  rateLimits: [{requests: 5, unit: Minute, per: ClientAddress}]
---
kind: TrafficPolicy
metadata: {namespace: shop, name: login-too}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: login}]
---
# The rule falls back to the policy of its listener or Gateway.
kind: TrafficPolicy
metadata: {namespace: shop, name: invalid}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: broken}]
  rateLimits: [{requests: 5, unit: Fortnight}]
