# An AuthPolicy sends clients to a sign-in page if its authorization service responds with 401.
apiVersion: features.aether.io/v1
kind: Requests
backends:
  authz: {role: authorizer}
requests:
- name: an unknown client is sent to the sign-in page
  send: GET http://shop.example.com/cart
  expect: {status: 302, backend: none}
- name: a known client passes
  send: POST http://shop.example.com/cart
  headers: {authorization: Key bob}
  expect: {backend: shop, seen: {headers: {x-user: bob}}}
- name: other denials reach the client
  send: GET http://shop.example.com/admin
  headers: {authorization: Key bob}
  expect: {status: 403, backend: none}
statuses:
- object: AuthPolicy/default/ask
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
