# PathPrefix matches whole path segments, and the longest prefix wins.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the prefix itself matches
  send: GET http://shop.example.com/cart
  expect: {backend: cart}
- name: a slash at the end makes no difference
  send: GET http://shop.example.com/cart/
  expect: {backend: cart}
- name: a subpath matches
  send: GET http://shop.example.com/cart/items/3
  expect: {backend: cart, seen: {path: /cart/items/3}}
- name: a partial segment does not match
  send: GET http://shop.example.com/carts
  expect: {backend: shop}
- name: letter case matters
  send: GET http://shop.example.com/CART
  expect: {backend: shop}
- name: the longer prefix wins, though it comes last
  send: GET http://shop.example.com/cart/checkout/2
  expect: {backend: checkout}
- name: a trailing slash in the prefix is ignored
  send: GET http://shop.example.com/help
  expect: {backend: checkout}
- name: a prefix with a trailing slash matches subpaths
  send: GET http://shop.example.com/help/me
  expect: {backend: checkout}
- name: the root prefix matches everything else
  send: GET http://shop.example.com/
  expect: {backend: shop}
