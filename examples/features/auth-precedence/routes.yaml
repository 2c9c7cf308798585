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
  - name: admin
    matches: [{path: {value: /admin}}]
    backendRefs: [{name: shop, port: 80}]
  - name: healthz
    matches: [{path: {value: /healthz}}]
    backendRefs: [{name: shop, port: 80}]
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: old
spec:
  parentRefs:
  - name: web
  hostnames:
  - old.example.com
  rules:
  - name: report
    matches: [{path: {value: /report}}]
    filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 308, path: {type: ReplaceFullPath, replaceFullPath: /reports/7f3a}}
  - filters:
    - type: RequestRedirect
      requestRedirect: {scheme: https, statusCode: 308}
