# Cookies or headers keep a client on one endpoint, also when the weights change.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a new session gets a cookie for the Service and one for the endpoint
  send: GET http://shop.example.com/cart/items
  expect:
    backend: new
    headers:
      set-cookie: /^cart-backend=5e4669bad9f8; Path=/cart; SameSite=Lax; HttpOnly, cart="[^"]+"; Path=/cart; SameSite=Lax; HttpOnly$/
- name: an existing session stays on a Service with weight 0
  send: GET http://shop.example.com/cart
  headers: {cookie: cart-backend=371986c64ba5}
  expect: {backend: old}
- name: the session moves when that Service has no endpoints
  without: [EndpointSlice/default/old]
  send: GET http://shop.example.com/cart
  headers: {cookie: cart-backend=371986c64ba5}
  expect: {backend: new, headers: {set-cookie: /^cart-backend=5e4669bad9f8;.*$/}}
- name: the matches of a rule share a cookie
  send: GET http://shop.example.com/account/orders
  expect: {backend: new, headers: {set-cookie: /^account-backend=5e4669bad9f8; Path=/account;.*$/}}
- name: a session of type Header, on a wildcard host
  send: GET http://eu.shop.example.com/api
  expect: {backend: new, headers: {x-session: /^.+$/, x-session-backend: 5e4669bad9f8, set-cookie: null}}
- name: other rules start no session
  send: GET http://eu.shop.example.com/
  expect: {backend: new, headers: {x-session: null, set-cookie: null}}
