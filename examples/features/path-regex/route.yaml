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
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {name: shop, port: 80}
  # Regular expression support is implementation-specific. Aether uses RE2, and tries expressions
  # after exact paths and before prefixes.
  - matches:
    - path: {type: RegularExpression, value: "/items/[0-9]+"}
    backendRefs:
    - {name: items, port: 80}
