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
  - matches: [{path: {value: /cart}}]
    backendRefs: [{name: shop, port: 80}]
  - name: download
    matches: [{path: {value: /download}}]
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: others
spec:
  parentRefs:
  - name: web
  rules:
  - backendRefs: [{name: shop, port: 80}]
