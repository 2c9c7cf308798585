# The proxy sets forwarding headers for backends and discards those sent by the client.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: public
certificates:
- {secret: default/shop, hosts: [shop.example.com]}
requests:
- name: the headers are set
  send: GET http://shop.example.com/
  expect:
    backend: shop
    seen:
      headers:
        x-forwarded-for: 127.0.0.1
        x-forwarded-proto: http
- name: the client's forwarding headers are replaced or dropped
  send: GET https://shop.example.com/
  headers: {x-forwarded-proto: http, x-envoy-external-address: 1.2.3.4, x-envoy-original-path: /evil}
  expect:
    backend: shop
    seen:
      headers:
        x-forwarded-proto: https
        x-envoy-external-address: null
        x-envoy-original-path: null
