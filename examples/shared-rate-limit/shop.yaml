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
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  rateLimits:
  - {requests: 3, unit: Minute, shared: true}
