# An HTTPRoute can carry gRPC, including trailers, to an HTTP/2 backend.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteBackendProtocolH2C]
requests:
- name: a call
  send: POST http://grpc.example.com/echo.Echo/Say
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers}
  body: "12345"
  expect:
    backend: echo
    headers: {content-type: application/grpc}
    trailers: {grpc-status: "0"}
    seen: {protocol: HTTP/2.0, path: /echo.Echo/Say, headers: {te: trailers}}
- name: error trailers and request trailers are forwarded
  send: POST http://grpc.example.com/echo.Echo/Say
  protocol: HTTP/2
  headers: {te: trailers, echo-trailer: ["grpc-status: 5", "grpc-message: no such thing"]}
  body: "12345"
  trailers: {x-sum: "15"}
  expect:
    backend: echo
    status: 200
    protocol: HTTP/2.0
    trailers: {grpc-status: "5", grpc-message: no such thing}
    seen: {protocol: HTTP/2.0, body: "12345", trailers: {x-sum: "15"}}
- name: a service without a route
  send: POST http://grpc.example.com/other.Other/Say
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers}
  expect:
    backend: none
    status: 200
    headers: {grpc-status: "12"}
