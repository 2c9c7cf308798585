# An HTTPS listener terminates TLS with a certificate from a Secret.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute, Gateway]
authorities:
- name: public
certificates:
- secret: default/shop
  hosts: [shop.example.com]
requests:
- name: HTTP/1.1 over TLS
  send: GET https://shop.example.com/a
  expect:
    backend: shop
    certificate: shop.example.com
    seen: {path: /a, headers: {x-forwarded-proto: https}, tls: false}
- name: ALPN negotiates HTTP/2
  send: GET https://shop.example.com/a
  protocol: HTTP/2
  expect: {backend: shop, protocol: HTTP/2.0, certificate: shop.example.com}
- name: plaintext on the HTTPS port fails
  send: GET http://shop.example.com/
  port: 8443
  expect: {fails: request}
- name: without its certificate the listener serves nothing
  send: GET https://shop.example.com/
  without: [Secret/default/shop]
  expect: {fails: connect}
statuses:
- object: Gateway/default/web
  listener: https
  conditions:
    Accepted: True Accepted
    Programmed: True Programmed
    ResolvedRefs: True ResolvedRefs
- object: Gateway/default/web
  listener: https
  without: [Secret/default/shop]
  conditions:
    ResolvedRefs: False InvalidCertificateRef
    Programmed: False Invalid
