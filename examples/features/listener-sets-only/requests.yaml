# A Gateway with no valid listeners of its own still serves its ListenerSets.
apiVersion: features.aether.io/v1
kind: Requests
features: [ListenerSet]
requests:
- name: the set's listener is served
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: deleting the ListenerSet removes its listener
  send: GET http://shop.example.com/
  without: [ListenerSet/default/shop, HTTPRoute/default/shop]
  expect: {fails: connect}
statuses:
- object: Gateway/default/web
  conditions: {Accepted: True ListenersNotValid, Programmed: True Programmed}
- object: Gateway/default/web
  listener: placeholder
  conditions: {Accepted: False UnsupportedProtocol}
- object: ListenerSet/default/shop
  conditions: {Accepted: True Accepted, Programmed: True Programmed}
- object: Gateway/default/web
  without: [ListenerSet/default/shop, HTTPRoute/default/shop]
  conditions: {Accepted: False ListenersNotValid, Programmed: False Invalid}
