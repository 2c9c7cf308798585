# A TrafficPolicy rejects large request bodies, but does not limit WebSockets.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a small body passes
  send: POST http://shop.example.com/
  body: small
  expect: {backend: shop, seen: {body: small}}
- name: a large body is rejected
  send: POST http://shop.example.com/
  body: &large 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  expect: {status: 413, backend: none}
- name: a WebSocket carries more than the limit
  send: GET http://shop.example.com/
  socket: [*large, *large]
  expect: {backend: shop}
statuses:
- object: TrafficPolicy/default/small
  parent: web
  conditions: {Accepted: True Accepted}
