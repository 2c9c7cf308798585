# SNI selects the listener and its certificate.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
authorities:
- name: public
certificates:
- {secret: default/shop, hosts: [shop.example.com]}
- {secret: default/blog, hosts: [blog.example.com]}
- {secret: default/any, hosts: ["*.example.com"]}
- {secret: default/a, hosts: [a.example.net]}
- {secret: default/b, hosts: [b.example.net]}
requests:
- name: the first host
  send: GET https://shop.example.com/
  expect: {backend: shop, certificate: shop.example.com}
- name: the second host has its own listener
  send: GET https://blog.example.com/
  expect: {backend: blog, certificate: blog.example.com}
- name: a wildcard listener serves the remaining hosts
  send: GET https://any.example.com/
  expect: {backend: any, certificate: "*.example.com"}
- name: SNI selects the first of two certificates
  send: GET https://a.example.net/
  expect: {backend: net, certificate: a.example.net}
- name: SNI selects the second of two certificates
  send: GET https://b.example.net/
  expect: {backend: net, certificate: b.example.net}
- name: a name that no listener has is refused
  send: GET https://shop.example.org/
  sni: shop.example.org
  expect: {fails: handshake}
statuses:
- object: Gateway/default/web
  conditions:
    Accepted: True Accepted
    Programmed: True Programmed
- object: Gateway/default/web
  listener: any
  attachedRoutes: 1
  conditions:
    OverlappingTLSConfig: True OverlappingHostnames
