# A TrafficPolicy can inherit the settings of the Gateway, but cannot lift a binding limit.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a merged policy keeps the compression
  send: GET http://shop.example.com/api
  headers: {accept-encoding: "gzip, br"}
  expect: {backend: shop, headers: {content-encoding: gzip}}
- name: any other policy replaces it
  send: GET http://shop.example.com/upload
  headers: {accept-encoding: "gzip, br"}
  expect: {backend: shop, headers: {content-encoding: null}}
- name: the binding limit applies beside merged settings
  send: POST http://shop.example.com/api
  body: &large 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  expect: {status: 413, backend: none}
- name: a rule cannot raise the binding limit
  send: POST http://shop.example.com/upload
  body: *large
  expect: {status: 413, backend: none}
