# A request must have all headers of a match. Header names are case-insensitive.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the header has the value
  send: GET http://shop.example.com/
  headers: {x-version: "2"}
  expect: {backend: v2}
- name: the letter case of the name makes no difference
  send: GET http://shop.example.com/
  headers: {X-VERSION: "2"}
  expect: {backend: v2}
- name: header values are case-sensitive
  send: GET http://shop.example.com/
  headers: {x-version: beta}
  expect: {backend: v1}
- name: a part of the value is not enough
  send: GET http://shop.example.com/
  headers: {x-version: "20"}
  expect: {backend: v1}
- name: both headers of a match must be there
  send: GET http://shop.example.com/
  headers: {x-version: BETA, x-user: ann}
  expect: {backend: beta}
- name: one of two headers is not enough
  send: GET http://shop.example.com/
  headers: {x-version: BETA}
  expect: {backend: v1}
- name: an expression must match the whole value
  send: GET http://shop.example.com/
  headers: {x-version: BETA, x-user: hannah}
  expect: {backend: v1}
- name: without headers
  send: GET http://shop.example.com/
  expect: {backend: v1}
