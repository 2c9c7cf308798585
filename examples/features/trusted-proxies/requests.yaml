# GatewayParameters lists the addresses of the proxies whose forwarding headers are trusted.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the client is the last address that is not a trusted proxy
  send: GET http://shop.example.com/
  headers: {x-forwarded-for: "192.0.2.66, 203.0.113.7, 198.51.100.1", x-forwarded-proto: https}
  expect:
    backend: shop
    seen: {headers: {x-forwarded-proto: https}}
    accessLog: {client_address: 203.0.113.7}
