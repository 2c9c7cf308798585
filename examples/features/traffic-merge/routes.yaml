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
  - name: api
    matches: [{path: {value: /api}}]
    backendRefs: [{name: shop, port: 80}]
  - name: upload
    matches: [{path: {value: /upload}}]
    backendRefs: [{name: shop, port: 80}]
