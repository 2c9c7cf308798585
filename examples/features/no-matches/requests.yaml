# A rule without matches applies to every request for the route's hosts.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: any path
  send: GET http://shop.example.com/any/thing
  expect: {backend: shop}
- name: any method
  send: PURGE http://shop.example.com/
  expect: {backend: shop}
- name: a host that no route has
  send: GET http://other.example.com/
  expect: {status: 404, backend: none}
