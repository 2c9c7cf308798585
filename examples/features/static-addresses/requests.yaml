# A Gateway that requests an address is served only there. Its status reports an unusable address.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayStaticAddresses]
requests:
- name: a Gateway with a usable address is served
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: a Gateway with an unusable address is not served
  send: GET http://shop.example.com/
  port: 8081
  expect: {fails: connect}
statuses:
- object: Gateway/default/web
  conditions: {Accepted: True Accepted, Programmed: True Programmed}
- object: Gateway/default/elsewhere
  conditions: {Accepted: True Accepted, Programmed: False AddressNotUsable}
- object: Gateway/default/named
  conditions: {Accepted: False UnsupportedAddress, Programmed: False Invalid}
