apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  - "*.wild.example.com"
  rules:
  # With no scheme or port, the redirect uses the listener's port.
  - matches: [{path: {value: /moved}}]
    filters:
    - type: RequestRedirect
      requestRedirect:
        path: {type: ReplaceFullPath, replaceFullPath: /new}
  # With only a scheme, the redirect uses that scheme's default port.
  - matches: [{path: {value: /secure}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 308}
  - matches: [{path: {value: /plain}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: http, statusCode: 307}
  # The scheme's default port is omitted from Location.
  - matches: [{path: {value: /443}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {port: 443}
