# A TCPRoute forwards all connections of a listener, and splits them among backends by weight.
apiVersion: features.aether.io/v1
kind: Requests
features: [TCPRoute]
requests:
- name: the Gateway does not change the bytes
  send: GET http://shop.example.com/a/../b
  headers: {x-forwarded-for: 192.0.2.1}
  times: 2
  expect:
    seen: {path: /a/../b, headers: {x-forwarded-for: 192.0.2.1, x-request-id: null}}
- name: connections are split by weight
  send: GET http://shop.example.com/
  times: 100
  expect:
    shares: {stable: 50-95, canary: 5-50}
- name: a listener without a route closes connections
  send: GET http://shop.example.com/
  port: 8081
  expect: {fails: request}
