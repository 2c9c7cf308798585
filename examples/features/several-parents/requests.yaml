# A route can have several parents and reports status for each.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: at the first Gateway
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: at the second
  send: GET http://shop.example.com/
  port: 8081
  expect: {backend: shop}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
- object: HTTPRoute/default/shop
  parent: inside
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
- object: HTTPRoute/default/shop
  parent: other
  conditions: {Accepted: False NoMatchingListenerHostname}
