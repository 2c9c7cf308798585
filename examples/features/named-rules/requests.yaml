# Rule names appear in the access log.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteNamedRouteRule]
requests:
- name: a rule that has a name
  send: GET http://shop.example.com/cart
  expect: {backend: cart}
- name: a rule without a name
  send: GET http://shop.example.com/
  expect: {backend: shop}
