# An HTTP listener also accepts cleartext HTTP/2 (h2c with prior knowledge).
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: HTTP/2
  send: GET http://shop.example.com/a
  protocol: HTTP/2
  expect: {backend: shop, protocol: HTTP/2.0, seen: {path: /a, host: shop.example.com}}
- name: HTTP/1.1 at the same port
  send: GET http://shop.example.com/a
  expect: {backend: shop, protocol: HTTP/1.1}
