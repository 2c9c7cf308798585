apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
  - matches: [{path: {value: /report}}]
    timeouts: {request: 30s}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - grpc.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
