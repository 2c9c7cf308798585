# RequestRedirect can change the port. The scheme's default port is omitted.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoutePortRedirect]
requests:
- name: another port
  send: GET http://shop.example.com/a?b=c
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8083/a?b=c"}}
- name: the port of the scheme is left out
  send: GET http://shop.example.com/default
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com/default"}}
- name: the port in the request's Host is ignored
  send: GET http://shop.example.com:9999/a
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8083/a"}}
