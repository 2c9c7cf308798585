# HTTPS listeners can also serve HTTP/3, and advertise it in the Alt-Svc header.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: public
certificates:
- secret: default/shop
  hosts: [shop.example.com]
requests:
- name: a response over TCP advertises the port that the client used
  send: GET https://shop.example.com:8443/
  expect: {backend: shop, headers: {alt-svc: 'h3=":8443"; ma=86400'}}
- name: HTTP/3 reaches the same route
  send: POST https://shop.example.com:8443/cart
  protocol: HTTP/3
  body: one item
  headers: {x-forwarded-for: 192.0.2.1, x_user: admin}
  expect:
    backend: shop
    protocol: HTTP/3.0
    certificate: shop.example.com
    seen: {path: /cart, body: one item, headers: {x-forwarded-proto: https, x-forwarded-for: 127.0.0.1, x_user: null}}
- name: behind a load balancer on the default port
  send: GET https://shop.example.com/
  protocol: HTTP/2
  expect: {backend: shop, headers: {alt-svc: 'h3=":443"; ma=86400'}}
