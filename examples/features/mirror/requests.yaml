# RequestMirror copies requests to another backend and ignores its responses.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteRequestMirror, HTTPRouteRequestMultipleMirrors]
backends:
  dead: {absent: true}
requests:
- name: the mirror receives the same request
  send: POST http://shop.example.com/a?b=c
  body: hello
  expect:
    backend: shop
    copies: {shop: 1, shadow: 1}
- name: the mirror's response is ignored
  send: GET http://shop.example.com/broken
  expect:
    backend: shop
    copies: {shop: 1}
- name: several mirrors get a copy each
  send: GET http://shop.example.com/several
  expect:
    backend: shop
    copies: {shop: 1, shadow: 1, second: 1}
- name: a rule without the filter makes no copies
  send: GET http://shop.example.com/plain
  expect:
    backend: shop
    copies: {shop: 1}
