# The CORS filter answers preflight requests and adds response headers for allowed origins.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteCORS]
requests:
- name: a preflight from an allowed origin
  send: OPTIONS http://shop.example.com/
  headers: {origin: "https://www.foo.com", access-control-request-method: PUT, access-control-request-headers: "x-header-1, x-header-2"}
  expect:
    backend: none
    status: 200
    headers:
      access-control-allow-origin: https://www.foo.com
      access-control-allow-credentials: "true"
      access-control-allow-methods: "/^GET, ?OPTIONS, ?PUT$/"
      access-control-allow-headers: "/^x-header-1, ?x-header-2$/"
      access-control-max-age: "3600"
- name: an origin that matches a wildcard
  send: OPTIONS http://shop.example.com/
  headers: {origin: "https://a.b.bar.com", access-control-request-method: GET}
  expect:
    status: 200
    headers: {access-control-allow-origin: "https://a.b.bar.com"}
- name: the wildcard does not match the bare domain
  send: GET http://shop.example.com/
  headers: {origin: "https://bar.com"}
  expect:
    backend: shop
    headers: {access-control-allow-origin: null}
- name: a request from an allowed origin
  send: GET http://shop.example.com/
  headers: {origin: "https://www.foo.com"}
  expect:
    backend: shop
    headers:
      access-control-allow-origin: https://www.foo.com
      access-control-allow-credentials: "true"
      access-control-expose-headers: "/^x-shown, ?x-also$/"
- name: other origins get no CORS headers
  send: GET http://shop.example.com/
  headers: {origin: "https://evil.com"}
  expect:
    backend: shop
    headers: {access-control-allow-origin: null, access-control-allow-credentials: null}
- name: an origin with another scheme does not match
  send: GET http://shop.example.com/
  headers: {origin: "http://www.foo.com"}
  expect:
    backend: shop
    headers: {access-control-allow-origin: null}
- name: a preflight from any other origin is not allowed
  send: OPTIONS http://shop.example.com/
  headers: {origin: "https://evil.com", access-control-request-method: PUT}
  expect:
    # The specification also allows 200 without the CORS headers.
    status: 403
    headers: {access-control-allow-origin: null, access-control-allow-methods: null}
- name: every origin, without credentials
  send: GET http://shop.example.com/open
  headers: {origin: "https://any.where"}
  expect:
    backend: shop
    headers: {access-control-allow-origin: "/^(\\*|https://any.where)$/", access-control-allow-credentials: null}
- name: a rule without the filter forwards preflights
  send: OPTIONS http://shop.example.com/plain
  headers: {origin: "https://www.foo.com", access-control-request-method: PUT}
  expect:
    backend: shop
    headers: {access-control-allow-origin: null}
