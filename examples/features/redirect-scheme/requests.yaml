# RequestRedirect can change the scheme, which also selects that scheme's default port.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteSchemeRedirect]
requests:
- name: a redirect to https omits the default port
  send: GET http://shop.example.com/a/b?c=d
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com/a/b?c=d"}}
- name: a redirect to http uses the scheme's port
  send: GET http://shop.example.com/plain
  expect: {status: 301, backend: none, headers: {location: "http://shop.example.com/plain"}}
- name: an explicit port is included
  send: GET http://shop.example.com/port
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com:8443/port"}}
