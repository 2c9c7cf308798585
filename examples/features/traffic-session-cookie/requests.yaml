# A TrafficPolicy keeps a browser on one endpoint, without the experimental CRDs.
apiVersion: features.aether.io/v1
kind: Requests
# The cookie holds its expiry time. Repeated requests are exempt from the comparison of whole responses.
requests:
- name: a new session gets both cookies
  send: GET http://shop.example.com/
  times: 2
  expect: {backend: new, headers: {set-cookie: '/^(route(-backend)?=[^;]+; Max-Age=172800; Path=/; SameSite=None; Domain=example.com; Secure; HttpOnly(, )?){2}$/'}}
- name: an existing session stays on a Service with weight 0
  send: GET http://shop.example.com/
  times: 2
  headers: {cookie: route-backend=371986c64ba5}
  expect: {backend: old}
- name: the session moves when that Service has no endpoints
  send: GET http://shop.example.com/
  times: 2
  headers: {cookie: route-backend=371986c64ba5}
  without: [EndpointSlice/default/old]
  expect: {backend: new}
