apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames: [shop.example.com, "*.shop.example.com"]
  rules:
  - matches: [{headers: [{name: tenant, value: blue}]}]
    backendRefs: [{name: shop, port: 80}]
