apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: z-shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  # This route has the same age and match as m-shop, which wins because its name sorts first.
  - matches:
    - path: {value: /tie}
    backendRefs:
    - {name: second, port: 80}
