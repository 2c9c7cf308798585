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
  # With only a scheme, the redirect uses that scheme's default port, 443.
  - filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https}
  - matches: [{path: {value: /plain}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: http, statusCode: 301}
  - matches: [{path: {value: /port}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, port: 8443}
