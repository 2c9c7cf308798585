# MeshConfig enables access logs and can sample successful requests.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: a request is logged
  send: GET http://shop.example.com/a?secret=1
  expect:
    backend: shop
    accessLog: {method: GET, path: /a, status: "200", protocol: HTTP/1.1, route: "/^default/shop/.*$/"}
- name: an unrouted request is logged
  send: GET http://nobody.example.com/b
  expect:
    status: 404
    accessLog: {method: GET, path: /b, status: "404", upstream_host: null}
