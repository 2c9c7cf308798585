apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames: [shop.example.com, "*.shop.example.com"]
  rules:
  - backendRefs:
    - {name: old, port: 80, weight: 0}
    - {name: new, port: 80, weight: 1}
