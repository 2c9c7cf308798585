# Conflicting listeners are all rejected. The Gateway's other listeners still work.
apiVersion: features.aether.io/v1
kind: Requests
features: [Gateway]
authorities:
- name: public
certificates:
- {secret: default/shop, hosts: [shop.example.com]}
requests:
- name: neither conflicting listener is served
  send: GET http://shop.example.com/
  expect: {fails: connect}
- name: the listener without a conflict is served
  send: GET http://shop.example.com/
  port: 8081
  expect: {backend: shop}
statuses:
- object: Gateway/default/web
  conditions: {Accepted: True ListenersNotValid, Programmed: True Programmed}
- object: Gateway/default/web
  listener: plain
  conditions: {Accepted: False ProtocolConflict, Conflicted: True ProtocolConflict, Programmed: False Invalid}
- object: Gateway/default/web
  listener: secure
  conditions: {Accepted: False ProtocolConflict, Conflicted: True ProtocolConflict, Programmed: False Invalid}
- object: Gateway/default/web
  listener: fine
  conditions: {Accepted: True Accepted, Programmed: True Programmed}
- object: Gateway/default/web
  listener: unknown
  conditions: {Accepted: False UnsupportedProtocol, Programmed: False Invalid}
