# URLRewrite can replace the whole path and preserves the query.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoutePathRewrite]
requests:
- name: the path
  send: GET http://shop.example.com/old/a/b
  expect: {backend: shop, seen: {path: /new, host: shop.example.com}}
- name: with a query
  send: GET http://shop.example.com/old?c=d
  expect: {backend: shop, seen: {path: "/new?c=d"}}
- name: together with the host
  send: GET http://shop.example.com/both/a
  expect: {backend: shop, seen: {path: /one, host: internal.example.com}}
- name: with an exact path match
  send: GET http://shop.example.com/exact
  expect: {backend: shop, seen: {path: /two}}
