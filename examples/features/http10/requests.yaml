# HTTP/1.0 requests are served if they have a Host header.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a request
  send: GET http://shop.example.com/a
  protocol: HTTP/1.0
  expect: {backend: shop, seen: {path: /a, protocol: HTTP/1.1}}
- name: with a body
  send: POST http://shop.example.com/a
  protocol: HTTP/1.0
  body: hello
  expect: {backend: shop, seen: {body: hello}}
