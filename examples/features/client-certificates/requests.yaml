# A Gateway can require client certificates issued by a CA in a ConfigMap.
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
- name: a client with a valid certificate
  send: GET https://shop.example.com/
  client: ann
  expect: {backend: shop}
- name: a client without a certificate
  send: GET https://shop.example.com/
  expect: {fails: request}
- name: a client with a certificate from another CA
  send: GET https://shop.example.com/
  client: eve
  expect: {fails: request}
