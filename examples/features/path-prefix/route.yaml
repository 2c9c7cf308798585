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
  # /cart and /cart/…, but not /carts.
  - matches:
    - path: {type: PathPrefix, value: /cart}
    backendRefs:
    - {name: cart, port: 80}
  # This prefix is longer than /cart, so it wins regardless of rule order.
  - matches:
    - path: {type: PathPrefix, value: /cart/checkout}
    # The trailing slash is ignored.
    - path: {type: PathPrefix, value: /help/}
    backendRefs:
    - {name: checkout, port: 80}
