# A TrafficPolicy rewrites and redirects with capture groups.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a group becomes the path, and the query stays
  send: GET http://shop.example.com/API/cart/7?page=2
  expect: {backend: shop, seen: {path: "/cart/7?page=2"}}
- name: the pattern does not see the query
  send: GET http://shop.example.com/api?page=2
  expect: {backend: shop, seen: {path: "/?page=2"}}
- name: other paths are unchanged
  send: GET http://shop.example.com/apiv2?next=/api/x
  expect: {backend: shop, seen: {path: "/apiv2?next=/api/x"}}
- name: a group goes into the query
  send: GET http://shop.example.com/item/7
  expect: {backend: shop, seen: {path: "/item.php?id=7"}}
- name: the request's query follows the new one
  send: GET http://eu.shop.example.com/item/7?size=m&a=%26
  expect: {backend: shop, seen: {path: "/item.php?id=7&size=m&a=%26", headers: {x-envoy-original-path: null}}}
- name: a WebSocket is rewritten too
  send: GET http://shop.example.com/item/7?live=1
  socket: [hello]
  expect: {backend: shop, seen: {path: "/item.php?id=7&live=1"}}
- name: dropQuery discards the query
  send: GET http://shop.example.com/static/app.js?v=3
  expect: {backend: shop, seen: {path: "/app.js"}}
- name: a redirect to another site
  send: GET http://shop.example.com/manual/a%20b?lang=de
  expect: {status: 301, backend: none, headers: {location: "https://docs.example.com/shop/a%20b?lang=de"}}
- name: a redirect combines the queries
  send: GET http://shop.example.com/tag/red?page=2
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/search?tag=red&page=2"}}
- name: a redirect replaces the query
  send: GET http://shop.example.com/sale/may?page=2
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/search?sale=may"}}
