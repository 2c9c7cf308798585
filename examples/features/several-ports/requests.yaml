# Service ports are matched to EndpointSlice ports by name.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the first port
  send: GET http://shop.example.com/
  expect: {backend: shop, seen: {path: /}}
- name: the second port
  send: GET http://shop.example.com/admin
  expect: {backend: shop-admin}
