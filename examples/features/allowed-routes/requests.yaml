# A listener restricts routes by kind and by namespace: its own (the default), all, or those matching a label selector.
apiVersion: features.aether.io/v1
kind: Requests
features: [Gateway, HTTPRoute]
requests:
- name: the same namespace
  send: GET http://same.example.com/
  expect: {backend: shop}
- name: any namespace
  send: GET http://team.example.com/all
  port: 8081
  expect: {backend: team}
- name: a namespace with the label
  send: GET http://team.example.com/selected
  port: 8082
  expect: {backend: team}
- name: a namespace without the label
  send: GET http://same.example.com/
  port: 8082
  expect: {status: 404, backend: none}
- name: a Same listener rejects routes from other namespaces
  send: GET http://team.example.com/same
  expect: {status: 404, backend: none}
- name: a namespace that has lost its label
  send: GET http://team.example.com/selected
  port: 8082
  without: [Namespace/team]
  expect: {status: 404, backend: none}
- name: an All listener still accepts the unlabeled namespace
  send: GET http://team.example.com/all
  port: 8081
  without: [Namespace/team]
  expect: {backend: team}
statuses:
- object: Gateway/default/web
  listener: same
  attachedRoutes: 1
- object: Gateway/default/web
  listener: all
  attachedRoutes: 2
- object: Gateway/default/web
  listener: selected
  attachedRoutes: 1
  supportedKinds: [HTTPRoute]
- object: HTTPRoute/team/same
  parent: web/same
  conditions:
    Accepted: False NotAllowedByListeners
- object: HTTPRoute/team/same
  parent: web/same
  without: [Namespace/team]
  conditions:
    Accepted: False NotAllowedByListeners
- object: HTTPRoute/team/selected
  parent: web/selected
  without: [Namespace/team]
  conditions:
    Accepted: False NotAllowedByListeners
- object: Gateway/default/web
  listener: selected
  attachedRoutes: 0
  without: [Namespace/team]
