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
  # Four in five requests go to v1. Weights need not add up to 100.
  - backendRefs:
    - {name: v1, port: 80, weight: 4}
    - {name: v2, port: 80, weight: 1}
  - matches:
    - path: {value: /even}
    backendRefs:
    - {name: v1, port: 80}
    - {name: v2, port: 80}
