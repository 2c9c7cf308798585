# HTTP redirects to HTTPS, except for an ACME challenge, which is served even before the certificate exists.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: public
certificates:
- {secret: default/shop, hosts: [shop.example.com]}
requests:
- name: HTTPS reaches the application
  send: GET https://shop.example.com/cart
  expect: {backend: shop, certificate: shop.example.com}
- name: HTTP is redirected
  send: GET http://shop.example.com/cart
  expect: {status: 301, backend: none, headers: {location: "https://shop.example.com:8443/cart"}}
- name: the challenge takes precedence over the redirect
  send: GET http://shop.example.com/.well-known/acme-challenge/Tok_en-1
  expect: {backend: solver, seen: {host: shop.example.com, path: /.well-known/acme-challenge/Tok_en-1}}
- name: the challenge is served without the certificate
  send: GET http://shop.example.com/.well-known/acme-challenge/Tok_en-1
  without: [Secret/default/shop]
  expect: {backend: solver}
statuses:
- object: Gateway/default/web
  listener: https
  without: [Secret/default/shop]
  conditions: {ResolvedRefs: False InvalidCertificateRef, Programmed: False Invalid}
# external-dns publishes only accepted routes, and the challenge needs the record before the certificate exists.
- object: HTTPRoute/default/shop
  parent: web/https
  without: [Secret/default/shop]
  conditions: {Accepted: True Accepted}
