# A dual-stack Service receives requests on both its IPv4 and IPv6 endpoints.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: both address families are used
  send: GET http://shop.example.com/
  times: 40
  expect:
    status: 200
    shares: {shop-v4: 5-35, shop-v6: 5-35}
