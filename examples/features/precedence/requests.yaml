# Match precedence is: exact path, longest prefix, method, headers, query, route age, route name, rule order.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute]
requests:
- name: an exact path wins against a prefix with everything else
  send: POST http://shop.example.com/a/b?q=1
  headers: {x-a: "1", x-b: "1"}
  expect: {backend: exact}
- name: a longer prefix wins against a method, headers and query parameters
  send: POST http://shop.example.com/a/c/d?q=1
  headers: {x-a: "1", x-b: "1"}
  expect: {backend: long}
- name: a method wins against headers
  send: POST http://shop.example.com/a/x?q=1
  headers: {x-a: "1", x-b: "1"}
  expect: {backend: method}
- name: more headers win against fewer
  send: GET http://shop.example.com/a/x?q=1
  headers: {x-a: "1", x-b: "1"}
  expect: {backend: headers}
- name: one header wins against query parameters
  send: GET http://shop.example.com/a/x?q=1
  headers: {x-a: "1"}
  expect: {backend: header}
- name: a query parameter wins against none
  send: GET http://shop.example.com/a/x?q=1
  expect: {backend: query}
- name: the first of two identical rules wins
  send: GET http://shop.example.com/a/x
  expect: {backend: first}
- name: the route name breaks a tie between routes of equal age
  send: GET http://shop.example.com/tie
  expect: {backend: first}
