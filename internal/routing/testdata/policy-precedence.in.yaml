# Binding and merged policies across namespaces.
kind: GatewayClass
metadata: {name: ours}
spec: {controllerName: config.aether.io/gateway-controller}
---
kind: Gateway
metadata: {namespace: edge, name: web}
spec:
  gatewayClassName: ours
  listeners: [{name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}]
---
kind: Service
metadata: {namespace: shop, name: cart}
spec: {ports: [{port: 80}]}
---
kind: HTTPRoute
metadata: {namespace: shop, name: cart}
spec:
  parentRefs: [{namespace: edge, name: web}]
  rules:
  - {name: merged, matches: [{path: {value: /merged}}], backendRefs: [{name: cart, port: 80}]}
  - {name: reset, matches: [{path: {value: /reset}}], backendRefs: [{name: cart, port: 80}]}
  - {name: bound, matches: [{path: {value: /bound}}], backendRefs: [{name: cart, port: 80}]}
---
kind: TrafficPolicy
metadata: {namespace: edge, name: limits}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  binding: true
  circuitBreaker: {maxRequests: 7}
  timeouts: {backendRequest: 5s}
---
kind: TrafficPolicy
metadata: {namespace: edge, name: defaults}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  loadBalancer: {type: Random}
  healthCheck: {http: {path: /healthz}}
---
kind: TrafficPolicy
metadata: {namespace: shop, name: merged}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: merged}]
  merge: true
  retry: {attempts: 2}
---
kind: TrafficPolicy
metadata: {namespace: shop, name: reset}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: reset}]
  merge: true
  loadBalancer: {type: LeastRequest}
---
kind: TrafficPolicy
metadata: {namespace: shop, name: bound}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: bound}]
  circuitBreaker: {maxRequests: 900}
  timeouts: {request: 1h}
  loadBalancer: {type: RoundRobin}
---
kind: AuthPolicy
metadata: {namespace: edge, name: office}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  binding: true
  clientIP: {allow: [192.0.2.0/24]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: public}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: bound}]
  public: true
