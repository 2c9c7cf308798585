# A Gateway can present a client certificate to TLS backends.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayBackendClientCertificate]
authorities:
- name: internal
  configMap: default/internal-ca
certificates:
- {secret: default/gateway, hosts: [gateway.internal]}
backends:
  # The backend requires a client certificate from this CA.
  safe: {hosts: [safe.internal], clients: internal}
requests:
- name: the backend receives the client certificate
  send: GET http://shop.example.com/
  expect: {backend: safe, seen: {tls: true, client: gateway.internal}}
