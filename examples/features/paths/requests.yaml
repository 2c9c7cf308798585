# Dot segments and escapes in a path are normalized before matching.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: dot segments are resolved
  send: GET http://shop.example.com/public/../admin/x
  expect: {backend: admin, seen: {path: /admin/x}}
- name: encoded dot segments are resolved
  send: GET http://shop.example.com/public/%2e%2e/admin/x
  expect: {backend: admin, seen: {path: /admin/x}}
- name: an encoded slash separates nothing and stays as it is
  send: GET http://shop.example.com/public/..%2Fadmin
  expect: {backend: public, seen: {path: /public/..%2Fadmin}}
- name: repeated leading slashes are preserved
  send: GET http://shop.example.com//admin
  expect: {status: 404, backend: none}
- name: repeated inner slashes are preserved
  send: GET http://shop.example.com/public//x
  expect: {backend: public, seen: {path: /public//x}}
- name: a path with an unnecessary escape is routed
  send: GET http://shop.example.com/public/%41
  expect: {backend: public, seen: {path: "/^/public/(%41|A)$/"}}
