# RequestMirror can copy a percentage or fraction of requests.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteRequestPercentageMirror]
requests:
- name: a half, as a percentage
  send: GET http://shop.example.com/half
  times: 200
  expect:
    shares: {shop: 200}
    copies: {shop: 200, shadow: 60-140}
- name: a quarter, as a fraction
  send: GET http://shop.example.com/quarter
  times: 200
  expect:
    shares: {shop: 200}
    copies: {shop: 200, shadow: 20-80}
- name: no requests are mirrored
  send: GET http://shop.example.com/none
  times: 20
  expect:
    shares: {shop: 20}
    copies: {shop: 20}
- name: all requests are mirrored
  send: GET http://shop.example.com/all
  times: 20
  expect:
    shares: {shop: 20}
    copies: {shop: 20, shadow: 20}
