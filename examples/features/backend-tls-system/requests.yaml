# A BackendTLSPolicy can trust the system CA certificates instead of a ConfigMap.
apiVersion: features.aether.io/v1
kind: Requests
features: [BackendTLSPolicy]
authorities:
- name: internal
backends:
  safe: {hosts: [safe.internal]}
requests:
- name: a certificate from an unknown CA is rejected
  send: GET http://shop.example.com/
  expect: {status: 503, backend: none}
