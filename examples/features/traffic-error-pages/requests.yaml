# A TrafficPolicy replaces the bodies of error responses.
apiVersion: features.aether.io/v1
kind: Requests
backends:
  down: {absent: true}
  pages: {body: We will be back soon.}
requests:
- name: a denied client gets an inline page
  send: GET http://shop.example.com/admin
  expect: {status: 403, body: <h1>Staff only</h1>, headers: {content-type: text/html}}
- name: a Service supplies the page for a backend that is down
  send: POST http://eu.shop.example.com/cart
  body: an order
  expect: {status: 503, body: We will be back soon.}
- name: other responses are unchanged
  send: GET http://shop.example.com/
  expect: {backend: shop}
- name: the body is the fallback for that Service
  send: GET http://shop.example.com/cart
  without: [EndpointSlice/default/pages]
  expect: {status: 503, body: Please try again.}
