# A TrafficPolicy ends the requests of one rule after a time without data.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a silent backend causes 504
  send: GET http://eu.shop.example.com/search
  headers: {echo-delay: 20s}
  expect: {status: 504, backend: none}
- name: other rules keep waiting
  send: GET http://shop.example.com/
  headers: {echo-delay: 200ms}
  expect: {backend: shop}
