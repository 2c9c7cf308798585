# A ListenerSet is rejected if the Gateway does not allow it or its listeners conflict.
apiVersion: features.aether.io/v1
kind: Requests
features: [ListenerSet]
requests:
- name: the Gateway's own listener stays
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: the set that is not allowed has no listeners
  send: GET http://shop.example.com/
  port: 8081
  expect: {fails: connect}
statuses:
- object: ListenerSet/team/uninvited
  conditions: {Accepted: False NotAllowed, Programmed: False NotAllowed}
- object: ListenerSet/default/conflicting
  conditions: {Accepted: False ListenersNotValid, Programmed: False ListenersNotValid}
- object: ListenerSet/default/conflicting
  listener: http
  conditions: {Conflicted: True HostnameConflict}
