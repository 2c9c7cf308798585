# A TrafficPolicy uses TLS to a backend without verifying its certificate, if the Gateway allows that.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: stranger
backends:
  shop: {hosts: [anything.internal]}
requests:
- name: any certificate is accepted
  send: GET http://shop.example.com/
  expect: {backend: shop, seen: {tls: true, serverName: shop.internal}}
- name: WebSockets use TLS too
  send: GET http://shop.example.com/
  socket: [hello]
  expect: {backend: shop, seen: {tls: true}}
statuses:
- object: HTTPRoute/default/shop
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
