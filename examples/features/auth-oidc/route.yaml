apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - localhost
  rules:
  - backendRefs: [{name: shop, port: 80}]
