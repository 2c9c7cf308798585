# A headless Service (clusterIP: None) works like any other backend.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: its endpoint answers
  send: GET http://shop.example.com/
  expect: {backend: shop}
