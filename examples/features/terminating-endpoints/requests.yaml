# Terminating endpoints get requests only if they are still serving and no endpoint is ready.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the ready endpoint gets all requests
  send: GET http://shop.example.com/
  times: 20
  expect: {shares: {shop-ready: 20}}
- name: serving endpoints are used when all are terminating
  send: GET http://shop.example.com/last
  expect: {backend: last-serving}
- name: an endpoint that stopped serving is not used
  send: GET http://shop.example.com/gone
  expect: {status: 503, backend: none}
