# An address entry without a value lets Aether assign the Gateway's address.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayAddressEmpty]
requests:
- name: the Gateway serves requests
  send: GET http://shop.example.com/
  expect: {backend: shop}
