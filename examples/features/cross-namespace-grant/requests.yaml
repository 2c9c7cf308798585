# A route can use a Service in another namespace only while a ReferenceGrant there allows it.
apiVersion: features.aether.io/v1
kind: Requests
features: [ReferenceGrant, HTTPRoute]
requests:
- name: the grant allows the reference
  send: GET http://shop.example.com/
  expect: {backend: stock}
- name: a grant for one Service does not cover another
  send: GET http://shop.example.com/secret
  expect: {status: 500, backend: none}
- name: without the grant the route answers 500
  send: GET http://shop.example.com/
  without: [ReferenceGrant/warehouse/shop]
  expect: {status: 500, backend: none}
statuses:
- object: HTTPRoute/default/secret
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False RefNotPermitted
- object: HTTPRoute/default/shop
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: True ResolvedRefs
- object: HTTPRoute/default/shop
  parent: web
  without: [ReferenceGrant/warehouse/shop]
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False RefNotPermitted
- object: HTTPRoute/default/secret
  parent: web
  without: [ReferenceGrant/warehouse/shop]
  conditions:
    ResolvedRefs: False RefNotPermitted
