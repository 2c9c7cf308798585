# A BackendTLSPolicy enables TLS to a Service and sets the CA and name to verify.
apiVersion: features.aether.io/v1
kind: Requests
features: [BackendTLSPolicy, BackendTLSPolicySANValidation]
authorities:
- name: internal
  configMap: default/internal-ca
- name: stranger
backends:
  safe: {hosts: [safe.internal]}
  other-name: {hosts: [unexpected.internal]}
  other-authority: {hosts: [safe.internal], authority: stranger}
  no-authority: {hosts: [safe.internal]}
  names: {hosts: [names.internal]}
requests:
- name: the certificate is the expected one
  send: GET http://shop.example.com/safe
  expect:
    backend: safe
    seen: {tls: true, serverName: safe.internal, host: shop.example.com}
- name: the certificate is for another name
  send: GET http://shop.example.com/other-name
  expect: {status: 503, backend: none}
- name: the certificate is from another CA
  send: GET http://shop.example.com/other-authority
  expect: {status: 503, backend: none}
- name: nothing is sent when the policy's CA is missing
  send: GET http://shop.example.com/no-authority
  expect: {status: 500, backend: none}
- name: one name in the list of subjectAltNames is enough
  send: GET http://shop.example.com/names
  expect: {backend: names, seen: {tls: true, serverName: anything.internal}}
- name: without the policy the proxy uses plaintext
  send: GET http://shop.example.com/safe
  without: [BackendTLSPolicy/default/safe]
  expect: {backend: safe, seen: {tls: false}}
statuses:
- object: HTTPRoute/default/unresolved
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: False InvalidBackendTLSPolicy}
- object: HTTPRoute/default/unresolved
  parent: web
  without: [BackendTLSPolicy/default/safe]
  conditions: {Accepted: True Accepted, ResolvedRefs: False InvalidBackendTLSPolicy}
- object: BackendTLSPolicy/default/no-authority
  parent: web
  conditions:
    Accepted: False NoValidCACertificate
    ResolvedRefs: False InvalidCACertificateRef
- object: BackendTLSPolicy/default/safe
  parent: web
  conditions:
    Accepted: True Accepted
    ResolvedRefs: True ResolvedRefs
- object: BackendTLSPolicy/default/no-authority
  parent: web
  without: [BackendTLSPolicy/default/safe]
  conditions:
    Accepted: False NoValidCACertificate
