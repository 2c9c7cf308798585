# A Gateway has a binding address list and a default password. A redirect to HTTPS asks for no password.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a rule inherits the password
  send: GET http://shop.example.com/
  headers: {x-forwarded-for: 192.0.2.7}
  expect: {status: 401, backend: none}
- name: a public rule lifts the password
  send: GET http://shop.example.com/healthz
  headers: {x-forwarded-for: 192.0.2.7}
  expect: {backend: shop}
- name: a public rule cannot lift the binding list
  send: GET http://shop.example.com/healthz
  headers: {x-forwarded-for: 203.0.113.7}
  expect: {status: 403, backend: none}
- name: a merged policy keeps the password
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 192.0.2.7}
  expect: {status: 401, backend: none}
- name: a rule can narrow the binding list
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 192.0.2.8, authorization: Basic YW5uOmV4YW1wbGU=}
  expect: {status: 403, backend: none}
- name: a rule cannot widen the binding list
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 203.0.113.7, authorization: Basic YW5uOmV4YW1wbGU=}
  expect: {status: 403, backend: none}
- name: a request passes all three policies
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 192.0.2.7, authorization: Basic YW5uOmV4YW1wbGU=}
  expect: {backend: shop}
- name: a redirect to HTTPS comes before the password
  send: GET http://old.example.com/cart
  headers: {x-forwarded-for: 192.0.2.7}
  expect: {status: 308, backend: none, headers: {location: "https://old.example.com/cart"}}
- name: the address list comes before that redirect
  send: GET http://old.example.com/cart
  headers: {x-forwarded-for: 203.0.113.7}
  expect: {status: 403, backend: none}
- name: a redirect to another path needs the password
  send: GET http://old.example.com/report
  headers: {x-forwarded-for: 192.0.2.7}
  expect: {status: 401, backend: none}
