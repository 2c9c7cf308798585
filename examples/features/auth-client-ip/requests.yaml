# An AuthPolicy allows and denies ranges of client addresses.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: an address in an allowed range
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 192.0.2.10}
  expect: {backend: shop}
- name: an allowed IPv6 address
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: "2001:db8::1"}
  expect: {backend: shop}
- name: an address outside the allowed ranges
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 198.51.100.1}
  expect: {status: 403, backend: none}
- name: deny takes precedence over allow
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: 192.0.2.200}
  expect: {status: 403, backend: none}
- name: only the address that the trusted proxy appended counts
  send: GET http://shop.example.com/admin
  headers: {x-forwarded-for: "192.0.2.10, 198.51.100.1"}
  expect: {status: 403, backend: none}
- name: other rules are open
  send: GET http://shop.example.com/
  headers: {x-forwarded-for: 198.51.100.1}
  expect: {backend: shop}
- name: another spelling of the protected path does not reach the open rule
  send: GET http://shop.example.com//Admin
  expect: {status: 404, backend: none}
statuses:
- object: AuthPolicy/default/office
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
