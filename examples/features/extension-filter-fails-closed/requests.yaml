# An unknown extension filter fails closed: its requests get 500.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: an unknown filter on a rule
  send: GET http://shop.example.com/rule
  expect: {status: 500, backend: none}
- name: an unknown filter on a backend fails only its share
  send: GET http://shop.example.com/share
  times: 60
  expect:
    shares: {shop: 10-50, "500": 10-50}
- name: other rules are unaffected
  send: GET http://shop.example.com/
  expect: {backend: shop}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions:
    ResolvedRefs: False InvalidKind
