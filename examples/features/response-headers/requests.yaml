# ResponseHeaderModifier sets, adds and removes response headers.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteResponseHeaderModification]
requests:
- name: set replaces, add appends, remove removes
  send: GET http://shop.example.com/
  headers: {echo-header: ["x-set: mine", "x-add: mine", "x-remove: mine", "x-keep: mine"]}
  expect:
    backend: shop
    headers: {x-set: theirs, x-add: "/^mine, ?theirs$/", x-remove: null, x-keep: mine}
- name: set and add create missing headers
  send: GET http://shop.example.com/
  expect:
    headers: {x-set: theirs, x-add: theirs}
- name: a rule without the filter changes nothing
  send: GET http://shop.example.com/plain
  headers: {echo-header: ["x-set: mine", "x-remove: mine"]}
  expect:
    headers: {x-set: mine, x-add: null, x-remove: mine}
- name: error responses are also modified
  send: GET http://shop.example.com/
  headers: {echo-status: "503"}
  expect: {status: 503, backend: shop, headers: {x-set: theirs}}
