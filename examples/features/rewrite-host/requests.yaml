# URLRewrite can replace the Host header sent to the backend.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteHostRewrite]
requests:
- name: the backend sees another host
  send: GET http://shop.example.com/a?b=c
  expect: {backend: shop, seen: {host: internal.example.com, path: "/a?b=c"}}
- name: a rule without the filter preserves the host
  send: GET http://shop.example.com/plain
  expect: {backend: shop, seen: {host: shop.example.com}}
