# URLRewrite can replace the matched prefix. This example covers each case in the specification's table.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoutePathRewrite]
requests:
- name: "row 1: /foo/bar with /foo for /xyz"
  send: GET http://t0.example.com/foo/bar?q=1
  expect: {backend: shop, seen: {path: "/xyz/bar?q=1"}}

- name: "row 2: /foo/bar with /foo for /xyz/"
  send: GET http://t1.example.com/foo/bar?q=1
  expect: {backend: shop, seen: {path: "/xyz/bar?q=1"}}

- name: "row 3: /foo/bar with /foo/ for /xyz"
  send: GET http://t2.example.com/foo/bar?q=1
  expect: {backend: shop, seen: {path: "/xyz/bar?q=1"}}

- name: "row 4: /foo/bar with /foo/ for /xyz/"
  send: GET http://t3.example.com/foo/bar?q=1
  expect: {backend: shop, seen: {path: "/xyz/bar?q=1"}}

- name: "row 5: /foo with /foo for /xyz"
  send: GET http://t4.example.com/foo?q=1
  expect: {backend: shop, seen: {path: "/xyz?q=1"}}

- name: "row 6: /foo/ with /foo for /xyz"
  send: GET http://t5.example.com/foo/?q=1
  expect: {backend: shop, seen: {path: "/xyz/?q=1"}}

- name: "row 7: /foo/bar with /foo for nothing"
  send: GET http://t6.example.com/foo/bar?q=1
  expect: {backend: shop, seen: {path: "/bar?q=1"}}

- name: "row 8: /foo/ with /foo for nothing"
  send: GET http://t7.example.com/foo/?q=1
  expect: {backend: shop, seen: {path: "/?q=1"}}

- name: "row 9: /foo with /foo for nothing"
  send: GET http://t8.example.com/foo?q=1
  expect: {backend: shop, seen: {path: "/?q=1"}}

- name: "row 10: /foo/ with /foo for /"
  send: GET http://t9.example.com/foo/?q=1
  expect: {backend: shop, seen: {path: "/?q=1"}}

- name: "row 11: /foo with /foo for /"
  send: GET http://t10.example.com/foo?q=1
  expect: {backend: shop, seen: {path: "/?q=1"}}
