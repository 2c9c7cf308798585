apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames: [shop.example.com, "*.shop.example.com"]
  rules:
  - name: all
    matches: [{path: {value: /}}]
    backendRefs: [{name: shop, port: 80}]
