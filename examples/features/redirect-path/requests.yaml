# RequestRedirect can replace the whole path or the matched prefix.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoutePathRedirect]
requests:
- name: the whole path; the query stays
  send: GET http://shop.example.com/whole/a?b=c
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/new?b=c"}}
- name: the prefix
  send: GET http://shop.example.com/old/a/b?c=d
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/new/a/b?c=d"}}
- name: the prefix alone
  send: GET http://shop.example.com/old
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/new"}}
- name: the prefix with a slash
  send: GET http://shop.example.com/old/
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/new/"}}
- name: the prefix is removed
  send: GET http://shop.example.com/strip/a
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/a"}}
- name: removing the whole path leaves the root
  send: GET http://shop.example.com/strip
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/"}}
