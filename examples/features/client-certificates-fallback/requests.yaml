# AllowInsecureFallback also serves clients without a valid certificate.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayFrontendClientCertificateValidationInsecureFallback]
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
  expect: {backend: shop}
- name: a client with a certificate from another CA
  send: GET https://shop.example.com/
  client: eve
  expect: {backend: shop}
statuses:
- object: Gateway/default/web
  conditions:
    Accepted: True Accepted
    Programmed: True Programmed
    InsecureFrontendValidationMode: True ConfigurationChanged
