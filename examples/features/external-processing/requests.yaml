# An InspectionPolicy lets a gRPC service change requests and responses.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: internal
  configMap: default/internal-ca
backends:
  redactor: {role: processor, hosts: [redactor.internal]}
requests:
- name: the service changes the request's body and the response's headers
  send: POST http://shop.example.com/
  body: my secret
  expect: {backend: shop, headers: {x-processed: "yes"}, seen: {body: my ***}}
- name: requests fail while the service has no endpoints
  send: GET http://shop.example.com/
  without: [EndpointSlice/default/redactor]
  expect: {status: 500, backend: none}
statuses:
- object: InspectionPolicy/default/redact
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
