apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - {name: web, sectionName: https}
  hostnames:
  - shop.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: redirect
spec:
  parentRefs:
  - {name: web, sectionName: http}
  hostnames:
  - shop.example.com
  rules:
  - filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, port: 8443, statusCode: 301}
---
# cert-manager creates a route like this one for each HTTP-01 challenge.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: solver
spec:
  parentRefs:
  - {name: web, sectionName: http}
  hostnames:
  - shop.example.com
  rules:
  - matches:
    - path: {type: Exact, value: /.well-known/acme-challenge/Tok_en-1}
    backendRefs: [{name: solver, port: 8089}]
