# Client certificate requirements can differ by port.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayFrontendClientCertificateValidation]
authorities:
- name: public
- name: staff
  configMap: default/staff-ca
- name: stranger
certificates:
- {secret: default/shop, hosts: [shop.example.com], authority: public}
clients:
- {name: ann, authority: staff}
- {name: eve, authority: stranger}
requests:
- name: the first port requires no certificate
  send: GET https://shop.example.com/
  expect: {backend: shop}
- name: the second port requires a certificate
  send: GET https://shop.example.com/
  port: 8444
  expect: {fails: request}
- name: the second port accepts a valid certificate
  send: GET https://shop.example.com/
  port: 8444
  client: ann
  expect: {backend: shop}
