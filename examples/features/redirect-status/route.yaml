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
  - matches: [{path: {value: /301}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 301}
  - matches: [{path: {value: /302}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 302}
  - matches: [{path: {value: /303}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 303}
  - matches: [{path: {value: /307}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 307}
  - matches: [{path: {value: /308}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {hostname: www.example.com, statusCode: 308}
  # The same status codes, combined with a scheme change.
  - matches: [{path: {value: /s301}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 301}
  - matches: [{path: {value: /s302}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 302}
  - matches: [{path: {value: /s303}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 303}
  - matches: [{path: {value: /s307}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 307}
  - matches: [{path: {value: /s308}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 308}
