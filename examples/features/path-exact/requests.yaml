# An Exact path must match completely, including letter case and any trailing slash.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the exact path matches
  send: GET http://shop.example.com/login
  expect: {backend: login}
- name: the query is ignored
  send: GET http://shop.example.com/login?next=%2F
  expect: {backend: login, seen: {path: "/login?next=%2F"}}
- name: with a slash at the end it is another path
  send: GET http://shop.example.com/login/
  expect: {backend: shop}
- name: a path below it is another path
  send: GET http://shop.example.com/login/now
  expect: {backend: shop}
- name: a longer word is another path
  send: GET http://shop.example.com/logins
  expect: {backend: shop}
- name: letter case matters
  send: GET http://shop.example.com/Login
  expect: {backend: shop}
