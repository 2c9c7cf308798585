# The matches of all routes on one host follow Gateway API precedence.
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
metadata: {namespace: shop, name: newer, creationTimestamp: "2026-02-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  rules:
  - {matches: [{path: {value: /}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {type: Exact, value: /foo}}, {path: {type: RegularExpression, value: "/f.*"}}, {path: {value: /foo/bar/}}, {path: {value: /foo}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /foo}, method: GET}, {path: {value: /foo}, headers: [{name: a, value: x}, {name: b, value: "2"}, {name: A, value: ignored}]}, {path: {value: /foo}, headers: [{name: a, value: x}]}, {path: {value: /foo}, queryParams: [{name: q, value: v, type: RegularExpression}]}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: older, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  rules:
  - {matches: [{path: {value: /foo}}, {path: {value: /}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: blog, name: older-too, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  rules:
  - {matches: [{path: {value: /foo}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: blog, name: a}
spec: {ports: [{port: 80}]}
