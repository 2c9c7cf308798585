# CORS supports wildcards. With credentials, responses echo the requested values instead of a wildcard.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteCORS]
requests:
- name: with credentials the origin, the method and the headers are repeated
  send: OPTIONS http://shop.example.com/credentials
  headers: {origin: "https://any.where:8443", access-control-request-method: PATCH, access-control-request-headers: "x-a, x-b"}
  expect:
    status: 200
    headers:
      access-control-allow-origin: https://any.where:8443
      access-control-allow-credentials: "true"
      access-control-allow-methods: PATCH
      access-control-allow-headers: "/^x-a, ?x-b$/"
- name: a request with credentials gets its origin back
  send: GET http://shop.example.com/credentials
  headers: {origin: "https://any.where:8443"}
  expect:
    backend: shop
    headers: {access-control-allow-origin: "https://any.where:8443", access-control-allow-credentials: "true"}
- name: without credentials the response may use a wildcard
  send: OPTIONS http://shop.example.com/open
  headers: {origin: "http://any.where", access-control-request-method: PATCH, access-control-request-headers: x-a}
  expect:
    status: 200
    headers:
      access-control-allow-origin: '/^(\*|http://any.where)$/'
      access-control-allow-credentials: null
      access-control-allow-methods: '/^(\*|PATCH)$/'
      access-control-allow-headers: '/^(\*|x-a)$/'
- name: maxAge defaults to 5 seconds
  send: OPTIONS http://shop.example.com/open
  headers: {origin: "http://any.where", access-control-request-method: GET}
  expect:
    status: 200
    headers: {access-control-max-age: "5"}
- name: a wildcard origin matches subdomains
  send: GET http://shop.example.com/domain
  headers: {origin: "https://a.b.example.org"}
  expect: {backend: shop, headers: {access-control-allow-origin: "https://a.b.example.org"}}
- name: another scheme does not match
  send: GET http://shop.example.com/domain
  headers: {origin: "http://a.example.org"}
  expect: {backend: shop, headers: {access-control-allow-origin: null}}
- name: a partial label does not match
  send: GET http://shop.example.com/domain
  headers: {origin: "https://evilexample.org"}
  expect: {backend: shop, headers: {access-control-allow-origin: null}}
- name: an origin with an extra suffix does not match
  send: GET http://shop.example.com/domain
  headers: {origin: "https://a.example.org.evil.com"}
  expect: {backend: shop, headers: {access-control-allow-origin: null}}
