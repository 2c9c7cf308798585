# A match with a method takes precedence over one for the same path without a method.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteMethodMatching]
requests:
- name: POST matches its rule
  send: POST http://shop.example.com/cart
  body: a book
  expect: {backend: write, seen: {method: POST, body: a book}}
- name: DELETE matches its rule
  send: DELETE http://shop.example.com/cart
  expect: {backend: write}
- name: other methods use the rule without a method
  send: GET http://shop.example.com/cart
  expect: {backend: read}
- name: HEAD does not match GET
  send: HEAD http://shop.example.com/only-get
  expect: {status: 404, backend: none}
- name: GET matches GET
  send: GET http://shop.example.com/only-get
  expect: {backend: read}
