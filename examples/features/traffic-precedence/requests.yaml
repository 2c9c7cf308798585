# The most specific TrafficPolicy applies to a rule: that of the rule, its route, its listener or its Gateway.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a route without a policy inherits that of the Gateway
  send: GET http://blog.example.com/
  headers: {accept-encoding: "gzip, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: gzip}}
- name: the policy of a listener wins over that of the Gateway
  send: GET http://wiki.internal.example.com/
  headers: {accept-encoding: "gzip, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: zstd}}
- name: the policy of a route wins
  send: GET http://shop.example.com/cart
  headers: {accept-encoding: "gzip, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: br}}
- name: an empty policy exempts a rule
  send: GET http://shop.example.com/download
  headers: {accept-encoding: "gzip, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: null}}
- name: a request that falls through gets the policy of the route that serves it
  send: GET http://shop.example.com/other
  headers: {accept-encoding: "gzip, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: gzip}}
- name: the conflicting policy applies after the winner is deleted
  send: GET http://shop.example.com/cart
  headers: {accept-encoding: "gzip, br, zstd"}
  without: [TrafficPolicy/default/route]
  expect: {backend: shop, headers: {content-encoding: zstd}}
statuses:
- object: TrafficPolicy/default/gateway
  parent: web
  conditions: {Accepted: True Accepted}
- object: TrafficPolicy/default/route
  parent: web
  conditions: {Accepted: True Accepted}
- object: TrafficPolicy/default/route-too
  parent: web
  conditions: {Accepted: False Conflicted}
- object: TrafficPolicy/default/typo
  parent: shpo
  conditions: {Accepted: False TargetNotFound}
