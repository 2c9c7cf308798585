# A route can select listeners by port or by name.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteParentRefPort, HTTPRouteDestinationPortMatching]
requests:
- name: a route attached by port
  send: GET http://shop.example.com/
  port: 8081
  expect: {backend: second}
- name: a route attached by listener name
  send: GET http://shop.example.com/
  expect: {backend: first}
statuses:
- object: HTTPRoute/default/third
  parent: web
  conditions:
    Accepted: False NoMatchingParent
- object: Gateway/default/web
  listener: first
  attachedRoutes: 1
- object: Gateway/default/web
  listener: second
  attachedRoutes: 1
