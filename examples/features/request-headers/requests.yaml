# RequestHeaderModifier sets, adds and removes request headers.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: set replaces, add appends, remove removes
  send: GET http://shop.example.com/
  headers: {x-set: mine, x-add: mine, x-remove: mine, x-keep: mine}
  expect:
    backend: shop
    seen:
      headers: {x-set: theirs, x-add: "/^mine, ?theirs$/", x-remove: null, x-keep: mine}
- name: header names are case-insensitive
  send: GET http://shop.example.com/
  headers: {X-SET: mine, X-Remove: mine}
  expect:
    seen: {headers: {x-set: theirs, x-remove: null, x-add: theirs}}
- name: a rule without the filter changes nothing
  send: GET http://shop.example.com/plain
  headers: {x-set: mine, x-remove: mine}
  expect:
    seen: {headers: {x-set: mine, x-remove: mine, x-add: null}}
- name: the Host header can be set
  send: GET http://shop.example.com/host
  expect:
    seen: {host: internal.example.com}
