# An HTTPRoute and a GRPCRoute can share a hostname on a listener, whichever is older.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: shop, name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: grpc, port: 81, protocol: HTTP, allowedRoutes: {kinds: [{kind: GRPCRoute}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: default, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: []
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: oldest, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [a.test]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {namespace: shop, name: on-two-listeners, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}, {namespace: shop, name: web, sectionName: grpc}]
  hostnames: [a.test, b.test]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: newest, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [b.test]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {namespace: shop, name: wildcard, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: ["*.rpc.test"]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: other, name: under-the-wildcard, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [x.rpc.test]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {namespace: shop, name: tie, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [tie.test]
  rules: [{}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: tie, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [tie.test]
  rules: [{}]
