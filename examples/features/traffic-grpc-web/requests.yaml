# A TrafficPolicy lets browsers call a GRPCRoute with gRPC-Web.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the proxy answers the preflight
  send: OPTIONS http://shop.example.com/grpc.testing.TestService/UnaryCall
  headers: {origin: "https://app.example.com", access-control-request-method: POST, access-control-request-headers: "authorization,tenant,x-grpc-web"}
  expect: {backend: none, headers: {access-control-allow-origin: "https://app.example.com", access-control-allow-headers: "authorization,tenant,x-grpc-web"}}
- name: other origins are denied
  send: OPTIONS http://shop.example.com/grpc.testing.TestService/UnaryCall
  headers: {origin: "https://other.example.com", access-control-request-method: POST, access-control-request-headers: "authorization,tenant,x-grpc-web"}
  expect: {status: 403, backend: none}
- name: the backend gets a gRPC call
  send: POST http://shop.example.com/grpc.testing.TestService/UnaryCall
  headers: {origin: "https://app.example.com", content-type: application/grpc-web+proto, tenant: blue}
  expect: {backend: shop, seen: {protocol: HTTP/2.0, headers: {content-type: application/grpc}}, headers: {access-control-expose-headers: "grpc-status, grpc-message, grpc-status-details-bin"}}
- name: native clients still work
  send: POST http://shop.example.com/grpc.testing.TestService/UnaryCall
  protocol: HTTP/2
  headers: {content-type: application/grpc, te: trailers, tenant: blue}
  expect: {backend: shop, trailers: {grpc-status: "0"}}
