# Only the most specific listener on a port receives a request. Less specific listeners do not serve its hostnames.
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
  - {name: any, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: wild, port: 80, protocol: HTTP, hostname: "*.example.com", allowedRoutes: {namespaces: {from: All}}}
  - {name: exact, port: 80, protocol: HTTP, hostname: "one.example.com", allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: a}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: on-any, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: any}]
  hostnames: [one.example.com, two.example.com, "*.com", example.net]
  rules:
  - {matches: [{path: {value: /any}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: on-wild, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: wild}]
  hostnames: [one.example.com, two.example.com]
  rules:
  - {matches: [{path: {value: /wild}}], backendRefs: [{name: a, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: on-exact, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web, sectionName: exact}]
  rules:
  - {matches: [{path: {value: /exact}}], backendRefs: [{name: a, port: 80}]}
