# ExternalName Services are rejected as backends unless the Gateway allows them.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: requests to the ExternalName Service fail
  send: GET http://shop.example.com/
  expect: {status: 500, backend: none}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False InvalidKind
