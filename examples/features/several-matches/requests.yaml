# A rule applies if any of its matches does. All conditions within that match must hold.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the first match
  send: GET http://shop.example.com/old
  expect: {backend: both}
- name: the second match
  send: GET http://shop.example.com/new
  headers: {x-preview: "yes"}
  expect: {backend: both}
- name: a part of the second match
  send: GET http://shop.example.com/new
  expect: {status: 404, backend: none}
- name: neither match
  send: GET http://shop.example.com/
  expect: {status: 404, backend: none}
