apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: m-shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  # The rules are listed from least to most specific, to show that specificity overrides order.
  - matches:
    - path: {value: /a}
    backendRefs:
    - {name: first, port: 80}
  # This match is a duplicate, so the earlier rule wins.
  - matches:
    - path: {value: /a}
    backendRefs:
    - {name: second, port: 80}
  - matches:
    - path: {value: /a}
      queryParams: [{name: q, value: "1"}]
    backendRefs:
    - {name: query, port: 80}
  - matches:
    - path: {value: /a}
      headers: [{name: x-a, value: "1"}]
    backendRefs:
    - {name: header, port: 80}
  - matches:
    - path: {value: /a}
      headers: [{name: x-a, value: "1"}, {name: x-b, value: "1"}]
    backendRefs:
    - {name: headers, port: 80}
  - matches:
    - path: {value: /a}
      method: POST
    backendRefs:
    - {name: method, port: 80}
  - matches:
    - path: {value: /a/c}
    backendRefs:
    - {name: long, port: 80}
  - matches:
    - path: {type: Exact, value: /a/b}
    backendRefs:
    - {name: exact, port: 80}
  - matches:
    - path: {value: /tie}
    backendRefs:
    - {name: first, port: 80}
