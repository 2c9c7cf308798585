# Trusted proxies can report the client address in a header of their own.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the header supplies the client address
  send: GET http://shop.example.com/
  headers: {cf-connecting-ip: 203.0.113.7, x-forwarded-for: 192.0.2.66}
  expect:
    backend: shop
    seen: {headers: {cf-connecting-ip: 203.0.113.7}}
    accessLog: {client_address: 203.0.113.7}
