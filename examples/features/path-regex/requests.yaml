# A RegularExpression (RE2) must match the whole path, excluding the query.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the whole path matches
  send: GET http://shop.example.com/items/42
  expect: {backend: items}
- name: a part of the path is not enough
  send: GET http://shop.example.com/items/42/reviews
  expect: {backend: shop}
- name: a matching suffix is not enough
  send: GET http://shop.example.com/v1/items/42
  expect: {backend: shop}
- name: the query does not count
  send: GET http://shop.example.com/items/42?page=2
  expect: {backend: items}
- name: other paths fall through to the next rule
  send: GET http://shop.example.com/items/new
  expect: {backend: shop}
- name: a longer prefix does not win against an expression
  send: GET http://shop.example.com/items/7
  expect: {backend: items}
