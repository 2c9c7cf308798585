# A listener can use a certificate in another namespace if a ReferenceGrant there allows it.
apiVersion: features.aether.io/v1
kind: Requests
features: [ReferenceGrant]
authorities:
- name: public
certificates:
- {secret: vault/shop, hosts: [shop.example.com]}
requests:
- name: with the grant
  send: GET https://shop.example.com/
  expect: {backend: shop, certificate: shop.example.com}
- name: without the grant the listener serves nothing
  send: GET https://shop.example.com/
  without: [ReferenceGrant/vault/gateways]
  expect: {fails: connect}
statuses:
- object: Gateway/default/web
  listener: https
  without: [ReferenceGrant/vault/gateways]
  conditions:
    ResolvedRefs: False RefNotPermitted
    Programmed: False Invalid
