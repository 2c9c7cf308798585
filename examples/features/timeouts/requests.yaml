# A rule can set request and backend timeouts. Zero disables a timeout.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteRequestTimeout, HTTPRouteBackendTimeout]
requests:
- name: a response within the timeout
  send: GET http://shop.example.com/request
  expect: {backend: shop}
- name: the request takes too long
  send: GET http://shop.example.com/request
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none}
- name: the backend takes too long
  send: GET http://shop.example.com/backend
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none}
- name: zero disables the timeout
  send: GET http://shop.example.com/none
  headers: {echo-delay: 1s}
  expect: {backend: shop}
- name: a rule without timeouts allows a slow response
  send: GET http://shop.example.com/
  headers: {echo-delay: 1s}
  expect: {backend: shop}
