# A backend with weight 0 gets no requests. If all weights are 0, the response is 500.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: the backend with a nonzero weight gets all requests
  send: GET http://shop.example.com/
  times: 50
  expect:
    shares: {v1: 50}
- name: all weights 0 returns 500
  send: GET http://shop.example.com/nowhere
  expect: {status: 500, backend: none}
- name: a rule without backends answers 500 too
  send: GET http://shop.example.com/nothing
  expect: {status: 500, backend: none}
