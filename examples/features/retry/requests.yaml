# A rule can retry error responses, lost connections and attempts that time out.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteRetry, HTTPRouteRetryBackendTimeout, HTTPRouteRetryConnectionError]
requests:
- name: the backend recovers at the last attempt
  send: POST http://shop.example.com/orders
  headers: {echo-fail: "2"}
  body: one order
  expect: {backend: shop, copies: {shop: 3}, seen: {body: one order, headers: {x-envoy-retriable-status-codes: null}}}
- name: the last error reaches the client
  send: GET http://shop.example.com/orders
  headers: {echo-fail: "3"}
  expect: {status: 503, backend: shop, copies: {shop: 3}}
- name: other statuses are not retried
  send: GET http://shop.example.com/orders
  headers: {echo-status: "500"}
  expect: {status: 500, backend: shop, copies: {shop: 1}}
- name: a lost connection is retried for an idempotent method
  send: PUT http://shop.example.com/orders
  headers: {echo-drop: "2"}
  expect: {backend: shop, copies: {shop: 3}}
- name: a POST that may have been processed is not repeated, even if the client asks for it
  send: POST http://shop.example.com/orders
  headers: {echo-drop: "1", x-envoy-retry-on: reset}
  expect: {status: 503, backend: none, copies: {shop: 1}}
- name: a POST that times out is not repeated
  send: POST http://shop.example.com/search
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none, copies: {shop: 1}}
- name: with retryNonIdempotent, a lost connection is retried for any method
  send: POST http://shop.example.com/payments
  headers: {echo-drop: "1"}
  expect: {backend: shop, copies: {shop: 2}}
- name: an attempt that times out is retried
  send: GET http://shop.example.com/search
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none, copies: {shop: 2}}
- name: a retry after a backoff
  send: GET http://shop.example.com/search
  headers: {echo-fail: "1"}
  expect: {backend: shop, copies: {shop: 2}, seen: {headers: {x-envoy-retry-on: null, x-envoy-max-retries: null}}}
- name: a rule without retry passes the error on
  send: GET http://shop.example.com/
  headers: {echo-fail: "1"}
  expect: {status: 503, backend: shop, copies: {shop: 1}}
- name: a rule without retry does not repeat a POST
  send: POST http://shop.example.com/
  headers: {echo-drop: "1"}
  expect: {status: 503, backend: none, copies: {shop: 1}}
