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
  # With no scheme or port, the redirect uses the listener's port, 8080.
  - filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com}
  - matches: [{path: {value: /gone}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 301}
