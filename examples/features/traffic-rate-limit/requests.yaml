# A TrafficPolicy limits the request rate of a route, of each client address or of each value of a header.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the first requests pass
  send: GET http://shop.example.com/cart
  times: 3
  expect: {backend: shop}
- name: all matches of the route and all spellings of its host share the limit
  send: GET http://SHOP.example.com./order
  times: 3
  expect: {shares: {shop: 1, "429": 2}}
- name: a rejected request is told when to retry
  send: GET http://shop.example.com/cart
  times: 2
  expect: {status: 429, backend: none, headers: {retry-after: "/^[0-9]+$/"}}
- name: a rule with its own policy counts by client address
  send: GET http://shop.example.com/login
  times: 4
  expect: {shares: {shop: 2, "429": 2}}
- name: one API key uses up its limit
  send: GET http://api.example.com/
  headers: {x-api-key: ann}
  times: 4
  expect: {shares: {shop: 2, "429": 2}}
- name: another API key has its own limit
  send: GET http://api.example.com/
  headers: {x-api-key: bob}
  times: 2
  expect: {backend: shop}
- name: requests without the header share a limit
  send: GET http://api.example.com/
  times: 4
  expect: {shares: {shop: 2, "429": 2}}
- name: a route without a policy has no limit
  send: GET http://blog.example.com/
  times: 6
  expect: {backend: shop}
statuses:
- object: TrafficPolicy/default/shop
  parent: web
  conditions: {Accepted: True Accepted}
- object: TrafficPolicy/default/login
  parent: web
  conditions: {Accepted: True Accepted}
- object: TrafficPolicy/default/api
  parent: web
  conditions: {Accepted: True Accepted}
