# A TrafficPolicy answers requests without a backend, or hides a path.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the proxy sends the body
  send: GET http://shop.example.com/status
  expect: {backend: none, body: '{"up": "100%"}', headers: {content-type: application/json}}
- name: a path is hidden
  send: GET http://shop.example.com/metrics
  expect: {status: 403, backend: none}
- name: so are its other spellings
  send: GET http://shop.example.com//Metrics
  expect: {status: 404, backend: none}
- name: an AuthPolicy applies first
  send: GET http://eu.shop.example.com/notes
  expect: {status: 403, body: "RBAC: access denied"}
- name: other paths reach the backend
  send: GET http://shop.example.com/
  expect: {backend: shop}
