# RequestRedirect can change the host and preserve the rest of the URL, including the listener's port.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: another host
  send: GET http://shop.example.com/a/b?c=d
  expect: {status: 302, backend: none, headers: {location: "http://www.example.com:8080/a/b?c=d"}}
- name: a permanent redirect
  send: GET http://shop.example.com/gone
  expect: {status: 301, backend: none, headers: {location: "http://www.example.com:8080/gone"}}
