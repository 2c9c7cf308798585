# A route serves only the hostnames that match both the route and its listener.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: a route hostname that matches the listener
  send: GET http://very.specific.com/a
  expect: {backend: web}
- name: a host of the route that no listener has
  send: GET http://non.matching.com/a
  expect: {status: 404, backend: none}
- name: a listener hostname that matches the route's wildcard
  send: GET http://shop.example.com/b
  expect: {backend: web}
- name: another host of the route's wildcard
  send: GET http://other.example.com/b
  expect: {status: 404, backend: none}
- name: the route's narrower wildcard matches
  send: GET http://a.foo.wild.net/c
  expect: {backend: web}
- name: a host that matches only the listener's wildcard is not served
  send: GET http://a.wild.net/c
  expect: {status: 404, backend: none}
- name: a route without hostnames has those of the listener
  send: GET http://x.wild.net/d
  expect: {backend: web}
statuses:
- object: HTTPRoute/default/e
  parent: web
  conditions: {Accepted: False NoMatchingListenerHostname}
- object: Gateway/default/web
  listener: specific
  attachedRoutes: 2
- object: Gateway/default/web
  listener: shop
  attachedRoutes: 2
- object: Gateway/default/web
  listener: wild
  attachedRoutes: 2
