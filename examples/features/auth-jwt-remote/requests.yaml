# An AuthPolicy verifies JSON Web Tokens with keys that it fetches from the issuer.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: internal
  configMap: default/internal-ca
backends:
  login:
    hosts: [login.example.com]
    body: '{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "IoGYB2JMxcKSBoQN0QGGpVaCqPRzu8LPAjDu15XGSeU"}]}'
requests:
- name: a token for bob, who is not in the group admins
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYm9iIiwiZ3JvdXBzIjpbInNhbGVzIl19.XmFpCHo1HTDng65__QTtWglXTDA_6eOivwDaZNj6YlXZrwqAf-v1Z2VUtC8h3h2MDS-sGqY78-A8DVRks3ZXCw
  expect: {status: 403, backend: none}
- name: a token for ann
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYW5uIiwiZ3JvdXBzIjpbImFkbWlucyJdfQ.9--ho48YTY-axG6sEoKQIeVVhsODZMOOfd1BRRmNvdxXRM2nZJEfvZiiO_KZZ8V-kp3BHbaAObHVViPeMxV4AQ
  expect: {backend: shop}
- name: no token
  send: GET http://shop.example.com/
  expect: {status: 401, backend: none}
- name: keys are never fetched in plaintext from an https URL
  send: GET http://shop.example.com/
  headers:
    authorization: Bearer eyJhbGciOiJFZERTQSJ9.eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUuY29tIiwiYXVkIjoic2hvcCIsImV4cCI6NDEwMjQ0NDgwMCwic3ViIjoiYW5uIiwiZ3JvdXBzIjpbImFkbWlucyJdfQ.9--ho48YTY-axG6sEoKQIeVVhsODZMOOfd1BRRmNvdxXRM2nZJEfvZiiO_KZZ8V-kp3BHbaAObHVViPeMxV4AQ
  without: [BackendTLSPolicy/default/login]
  expect: {status: 500, backend: none}
statuses:
- object: AuthPolicy/default/api
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: True ResolvedRefs}
- object: AuthPolicy/default/api
  parent: web
  without: [BackendTLSPolicy/default/login]
  conditions: {ResolvedRefs: False UnsupportedProtocol}
