# A TrafficPolicy supplies timeouts and retries to the rules that set none.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the timeout of the policy applies
  send: GET http://shop.example.com/
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none}
- name: the timeout of a rule wins
  send: GET http://shop.example.com/report
  headers: {echo-delay: 900ms}
  expect: {backend: shop}
- name: two failures are retried
  send: POST http://shop.example.com/report
  headers: {echo-fail: "2"}
  expect: {backend: shop, copies: {shop: 3}}
- name: the third failure reaches the client
  send: GET http://shop.example.com/report
  headers: {echo-fail: "9"}
  expect: {status: 503, backend: shop, copies: {shop: 3}}
- name: on a GRPCRoute, 503 also stands for UNAVAILABLE
  send: POST http://grpc.example.com/shop.Cart/Get
  protocol: HTTP/2
  headers: {echo-header: "grpc-status: 14"}
  expect: {backend: shop, copies: {shop: 3}}
statuses:
- object: TrafficPolicy/default/defaults
  parent: web
  conditions: {Accepted: True Accepted}
