# GatewayParameters sets how many proxies in front of the Gateway are trusted to report the client address.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the trusted hop supplies the client address
  send: GET http://shop.example.com/
  headers: {x-forwarded-for: "6.6.6.6, 203.0.113.7", x-forwarded-proto: https}
  expect:
    backend: shop
    # The backend receives the whole list. The last incoming entry, 203.0.113.7, is logged as the
    # client.
    seen: {headers: {x-forwarded-for: "/^6.6.6.6, ?203.0.113.7, ?127.0.0.1$/", x-forwarded-proto: https}}
    accessLog: {client_address: 203.0.113.7}
- name: a port after the address is ignored
  send: GET http://shop.example.com/port
  headers: {x-forwarded-for: "203.0.113.8:50123"}
  expect:
    backend: shop
    seen: {headers: {x-forwarded-for: "203.0.113.8,127.0.0.1"}}
    accessLog: {client_address: 203.0.113.8}
