# GRPCRoute matches, backends and grants, next to an HTTPRoute with the same name and Service.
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
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: plain}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: h2c}
spec: {ports: [{port: 80, appProtocol: kubernetes.io/h2c}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: other, name: for-grpc}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: other, name: for-http}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: other, name: for-grpc}
spec:
  from: [{group: gateway.networking.k8s.io, kind: GRPCRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: for-grpc}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: other, name: for-http}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: for-http}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: app, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}, {namespace: shop, name: web, sectionName: grpc}]
  hostnames: [www.test]
  rules: [{backendRefs: [{name: plain, port: 80}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {namespace: shop, name: app, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: web, sectionName: http}]
  hostnames: [rpc.test]
  rules:
  - backendRefs: [{name: plain, port: 80}]
  - matches: [{method: {method: Get}}]
    backendRefs: [{namespace: other, name: for-grpc, port: 80}, {namespace: other, name: for-http, port: 80}]
  - name: cart
    matches: [{method: {service: shop.Cart}}, {method: {service: .shop.Cart, method: Add}, headers: [{name: Version, value: two}]}]
    filters: [{type: RequestMirror, requestMirror: {backendRef: {name: plain, port: 80}}}]
    backendRefs:
    - {name: h2c, port: 80, filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-via, value: aether}]}}]}
  - matches: [{method: {type: RegularExpression, service: "("}}, {method: {type: RegularExpression, service: "^admin[.].*$"}}]
    backendRefs: [{name: plain, port: 80}]
