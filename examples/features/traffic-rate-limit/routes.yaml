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
  - matches: [{path: {value: /cart}}, {path: {value: /order}}]
    backendRefs: [{name: shop, port: 80}]
  - name: login
    matches: [{path: {value: /login}}]
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: api
spec:
  parentRefs:
  - name: web
  hostnames:
  - api.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: blog
spec:
  parentRefs:
  - name: web
  hostnames:
  - blog.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
