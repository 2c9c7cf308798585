# A rule with an unsupported value returns 500 and is reported in status. Other rules still work.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: requests to an invalid rule do not fall through
  send: GET http://shop.example.com/private
  expect: {status: 500, backend: none}
- name: an invalid match matches nothing
  send: GET http://shop.example.com/secret
  expect: {backend: shop}
- name: a rule with only an invalid match is ignored
  send: GET http://vault.example.com/secret
  expect: {status: 404, backend: none}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions:
    Accepted: True Accepted
    PartiallyInvalid: True UnsupportedValue
    ResolvedRefs: True ResolvedRefs
- object: HTTPRoute/default/vault
  parent: web
  conditions:
    Accepted: False UnsupportedValue
