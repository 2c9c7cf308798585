# Requests are split among backends by weight.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: requests split about 80 to 20
  send: GET http://shop.example.com/
  times: 200
  expect:
    status: 200
    shares: {v1: 135-185, v2: 15-65}
- name: the default weight is 1
  send: GET http://shop.example.com/even
  times: 100
  expect:
    shares: {v1: 30-70, v2: 30-70}
