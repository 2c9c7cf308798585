# An AuthPolicy on a Gateway requires a password, except for one public rule.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: no credentials
  send: GET http://shop.example.com/
  expect: {status: 401, backend: none, headers: {www-authenticate: Basic realm="Shop"}}
- name: the user ann with the password example
  send: GET http://shop.example.com/
  headers: {authorization: Basic YW5uOmV4YW1wbGU=, x-user: root}
  expect: {backend: shop, seen: {headers: {x-user: ann}}}
- name: a wrong password
  send: GET http://shop.example.com/
  headers: {authorization: Basic YW5uOndyb25n}
  expect: {status: 401, backend: none}
- name: the more specific policy makes one rule public
  send: GET http://shop.example.com/healthz
  expect: {backend: shop}
- name: without the Secret, requests fail
  send: GET http://shop.example.com/
  headers: {authorization: Basic YW5uOmV4YW1wbGU=}
  without: [Secret/default/users]
  expect: {status: 500, backend: none}
- name: without the Secret, the public rule still works
  send: GET http://shop.example.com/healthz
  without: [Secret/default/users]
  expect: {backend: shop}
statuses:
- object: AuthPolicy/default/staff
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
- object: AuthPolicy/default/staff
  parent: web
  without: [Secret/default/users]
  conditions: {Accepted: False Invalid, ResolvedRefs: False InvalidSecretRef}
