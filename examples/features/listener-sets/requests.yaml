# A ListenerSet adds listeners to another team's Gateway, if the Gateway allows it.
apiVersion: features.aether.io/v1
kind: Requests
features: [ListenerSet]
requests:
- name: the Gateway's own listener
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: a listener of the set
  send: GET http://team.example.com/
  port: 8081
  expect: {backend: team}
- name: deleting the ListenerSet removes its listener
  send: GET http://team.example.com/
  port: 8081
  without: [ListenerSet/team/more, HTTPRoute/team/team]
  expect: {fails: connect}
- name: the Gateway's own listeners are unaffected
  send: GET http://shop.example.com/
  without: [ListenerSet/team/more, HTTPRoute/team/team]
  expect: {backend: shop}
statuses:
- object: ListenerSet/team/more
  conditions: {Accepted: True Accepted, Programmed: True Programmed}
- object: ListenerSet/team/more
  listener: team
  attachedRoutes: 1
  conditions: {Accepted: True Accepted, Programmed: True Programmed}
- object: Gateway/default/web
  listener: http
  attachedRoutes: 1
