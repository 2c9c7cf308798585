# A GRPCRoute and an HTTPRoute can share a hostname.
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: app
spec:
  parentRefs:
  - name: web
  hostnames:
  - app.example.com
  rules:
  - backendRefs: [{name: stable, port: 80}]
  - matches: [{method: {service: shop.Cart}}]
    backendRefs: [{name: stable, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: app
spec:
  parentRefs:
  - name: web
  hostnames:
  - app.example.com
  rules:
  - matches: [{path: {value: /}}, {path: {value: /admin}}]
    backendRefs: [{name: canary, port: 80}]
