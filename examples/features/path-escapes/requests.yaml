# Percent-escapes are normalized in both routes and requests. Their hex digits are case-insensitive.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: an escaped unreserved character matches
  send: GET http://shop.example.com/%7elogin
  expect: {backend: login}
- name: an unescaped unreserved character matches
  send: GET http://shop.example.com/~login
  expect: {backend: login}
- name: an uppercase escape matches
  send: GET http://shop.example.com/caf%C3%A9/menu
  expect: {backend: shop, seen: {path: "/caf%C3%A9/menu"}}
- name: a lowercase escape matches
  send: GET http://shop.example.com/caf%c3%a9
  expect: {backend: shop}
- name: a different character does not match
  send: GET http://shop.example.com/caf%C3%A8
  expect: {status: 404}
