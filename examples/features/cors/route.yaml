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
  - filters:
    - type: CORS
      cors:
        allowOrigins:
        - https://www.foo.com
        # The wildcard matches one or more labels.
        - https://*.bar.com
        allowMethods: [GET, OPTIONS, PUT]
        allowHeaders: [x-header-1, x-header-2]
        exposeHeaders: [x-shown, x-also]
        allowCredentials: true
        maxAge: 3600
    backendRefs: [{name: shop, port: 80}]
  - matches: [{path: {value: /open}}]
    filters:
    - type: CORS
      cors:
        allowOrigins: ["*"]
    backendRefs: [{name: shop, port: 80}]
  - matches: [{path: {value: /plain}}]
    backendRefs: [{name: shop, port: 80}]
