# An AuthPolicy makes browsers log in at an OpenID Connect provider.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: public
certificates:
- secret: default/shop
  hosts: [localhost]
backends:
  login: {role: oidc}
requests:
- name: a browser logs in and returns to its page
  send: GET https://localhost:8443/cart?item=1
  follow: true
  headers: {x-email: boss@example.com}
  expect:
    backend: shop
    seen: {path: "/cart?item=1", headers: {x-email: jane.doe@example.com, x-groups: "engineering,design", cookie: null, authorization: null}}
- name: a script without a session gets no redirect
  send: GET https://localhost:8443/cart
  headers: {sec-fetch-mode: cors}
  expect: {status: 401, backend: none}
statuses:
- object: AuthPolicy/default/login
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
