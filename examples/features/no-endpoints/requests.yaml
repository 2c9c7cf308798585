# Requests to a Service without ready endpoints get 503. The route remains valid.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
backends:
  dead: {absent: true}
requests:
- name: the Service has no endpoints
  send: GET http://shop.example.com/empty
  expect: {status: 503, backend: none}
- name: the Service has no EndpointSlice
  send: GET http://shop.example.com/none
  expect: {status: 503, backend: none}
- name: the endpoint refuses connections
  send: GET http://shop.example.com/dead
  expect: {status: 503, backend: none}
- name: no endpoint is ready
  send: GET http://shop.example.com/unready
  expect: {status: 503, backend: none}
- name: only the endpoint that is ready is used
  send: GET http://shop.example.com/half
  times: 20
  expect:
    shares: {half-ready: 20}
- name: one of two backends is empty, and its share fails
  send: GET http://shop.example.com/share
  times: 100
  expect:
    shares: {shop: 30-70, "503": 30-70}
