# A GRPCRoute routes calls by service, method and metadata.
apiVersion: features.aether.io/v1
kind: Requests
features: [GRPCRoute, GRPCRouteNamedRouteRule]
requests:
- name: a call matches by service
  send: POST http://grpc.example.com/grpc.testing.TestService/UnaryCall
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers}
  expect:
    backend: stable
    trailers: {grpc-status: "0"}
- name: metadata selects the canary, which receives HTTP/2 without an appProtocol
  send: POST http://grpc.example.com/grpc.testing.TestService/UnaryCall
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers, track: canary}
  expect:
    backend: canary
    headers: {x-track: canary}
    seen: {protocol: HTTP/2.0, headers: {x-experiment: new-cart}}
- name: a call to another service returns UNIMPLEMENTED
  send: POST http://grpc.example.com/grpc.testing.TestServiceV2/UnaryCall
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers}
  expect:
    backend: none
    headers: {grpc-status: "12"}
- name: on a shared hostname, the GRPCRoute gets the calls
  send: POST http://app.example.com/shop.Orders/Get
  protocol: HTTP/2
  headers: {content-type: application/grpc+proto, te: trailers}
  expect: {backend: stable}
- name: the HTTPRoute gets the other requests
  send: GET http://app.example.com/images/logo.png
  expect: {backend: canary}
- name: a named service gets its requests with any content type
  send: POST http://app.example.com/shop.Cart/Get
  headers: {content-type: application/json}
  expect: {backend: stable}
- name: so does a path of the HTTPRoute
  send: POST http://app.example.com/admin/users
  headers: {content-type: application/grpc-web}
  expect: {backend: canary}
statuses:
- object: GRPCRoute/default/rpc
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
