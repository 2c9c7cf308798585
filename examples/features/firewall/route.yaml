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
  - name: reports
    matches: [{path: {value: /reports}}]
    backendRefs: [{name: shop, port: 80}]
  - name: beta
    matches: [{path: {value: /beta}}]
    backendRefs: [{name: shop, port: 80}]
  - backendRefs: [{name: shop, port: 80}]
