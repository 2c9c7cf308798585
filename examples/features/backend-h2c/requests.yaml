# A Service port with appProtocol kubernetes.io/h2c receives cleartext HTTP/2.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteBackendProtocolH2C]
requests:
- name: with the appProtocol the backend sees HTTP/2
  send: GET http://shop.example.com/h2c
  expect: {backend: modern, seen: {protocol: HTTP/2.0}}
- name: without the appProtocol the backend sees HTTP/1.1
  send: GET http://shop.example.com/plain
  expect: {backend: plain, seen: {protocol: HTTP/1.1}}
- name: the client's protocol does not affect the backend's
  send: GET http://shop.example.com/plain
  protocol: HTTP/2
  expect: {backend: plain, protocol: HTTP/2.0, seen: {protocol: HTTP/1.1}}
- name: HTTP/2 on both sides carries trailers both ways
  send: POST http://shop.example.com/h2c
  protocol: HTTP/2
  body: hello
  trailers: {x-sum: "5"}
  headers: {echo-trailer: "x-end: yes"}
  expect:
    backend: modern
    trailers: {x-end: "yes"}
    seen: {protocol: HTTP/2.0, body: hello, trailers: {x-sum: "5"}}
