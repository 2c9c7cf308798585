# An AuthPolicy asks a gRPC service whether to allow each request.
apiVersion: features.aether.io/v1
kind: Requests
backends:
  authz: {role: authorizer}
requests:
- name: the client gets the service's denial
  send: GET http://shop.example.com/
  expect: {status: 401, backend: none, headers: {www-authenticate: Key}}
- name: the service sets only the listed headers
  send: GET http://shop.example.com/
  headers: {authorization: Key bob, x-user: ann}
  expect: {backend: shop, seen: {headers: {x-user: bob, x-extra: null}}}
- name: the service sees the path
  send: GET http://shop.example.com/admin
  headers: {authorization: Key bob, x-forwarded-uri: /}
  expect: {status: 403, backend: none}
- name: requests fail while the service has no endpoints
  send: GET http://shop.example.com/
  headers: {authorization: Key ann}
  without: [EndpointSlice/default/authz]
  expect: {status: 503, backend: none}
- name: requests fail without the Service
  send: GET http://shop.example.com/
  headers: {authorization: Key ann}
  without: [Service/default/authz]
  expect: {status: 500, backend: none}
statuses:
- object: AuthPolicy/default/ask
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
- object: AuthPolicy/default/ask
  parent: web
  without: [Service/default/authz]
  conditions: {Accepted: False Invalid, ResolvedRefs: False BackendNotFound}
