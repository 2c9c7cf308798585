# Routes for the same host are merged.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: a path of the first route
  send: GET http://shop.example.com/cart
  expect: {backend: cart}
- name: a path of the second route
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: deleting the second route removes its paths
  send: GET http://shop.example.com/
  without: [HTTPRoute/default/shop]
  expect: {status: 404, backend: none}
- name: the first route is unaffected
  send: GET http://shop.example.com/cart
  without: [HTTPRoute/default/shop]
  expect: {backend: cart}
statuses:
- object: Gateway/default/web
  listener: http
  attachedRoutes: 2
  supportedKinds: [HTTPRoute, GRPCRoute]
  conditions:
    Accepted: True Accepted
    Programmed: True Programmed
    ResolvedRefs: True ResolvedRefs
    Conflicted: False NoConflicts
- object: Gateway/default/web
  listener: http
  attachedRoutes: 1
  without: [HTTPRoute/default/shop]
