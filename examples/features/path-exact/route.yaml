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
  # Exactly /login.
  - matches:
    - path: {type: Exact, value: /login}
    backendRefs:
    - {name: login, port: 80}
  # A rule without matches applies to every path.
  - backendRefs:
    - {name: shop, port: 80}
