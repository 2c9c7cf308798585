# A backend with a missing Service, a missing port or an unknown kind returns 500 for its share of requests.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the only backend is missing
  send: GET http://shop.example.com/missing
  expect: {status: 500, backend: none}
- name: the only backend does not have the port
  send: GET http://shop.example.com/port
  expect: {status: 500, backend: none}
- name: the only backend has an unknown kind
  send: GET http://shop.example.com/kind
  expect: {status: 500, backend: none}
- name: one of two is missing, and its share fails
  send: GET http://shop.example.com/half
  times: 100
  expect:
    shares: {shop: 30-70, "500": 30-70}
- name: a missing backend combined with one without endpoints
  send: GET http://shop.example.com/both
  times: 200
  expect:
    shares: {shop: 30-70, "500": 30-70, "503": 65-135}
- name: other rules are unaffected
  send: GET http://shop.example.com/
  expect: {backend: shop}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False BackendNotFound
- object: HTTPRoute/default/port
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False BackendNotFound
- object: HTTPRoute/default/kind
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False InvalidKind
