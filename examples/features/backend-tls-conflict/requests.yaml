# When BackendTLSPolicies conflict, a port-specific policy wins, then the oldest, then the first by name. The others report the conflict.
apiVersion: features.aether.io/v1
kind: Requests
features: [BackendTLSPolicy]
authorities:
- name: internal
  configMap: default/internal-ca
backends:
  safe: {hosts: [safe.internal]}
requests:
- name: the first policy by name wins when ages are equal
  send: GET http://shop.example.com/
  expect: {backend: safe, seen: {tls: true, serverName: safe.internal}}
- name: the other policy applies after the winner is deleted
  send: GET http://shop.example.com/
  without: [BackendTLSPolicy/default/a-first]
  expect: {status: 503, backend: none}
statuses:
- object: BackendTLSPolicy/default/b-second
  parent: web
  conditions: {Accepted: False Conflicted}
- object: BackendTLSPolicy/default/b-second
  parent: web
  without: [BackendTLSPolicy/default/a-first]
  conditions: {Accepted: True Accepted}
