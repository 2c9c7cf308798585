# A request must have all query parameters of a match. Names and values are case-sensitive.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteQueryParamMatching]
requests:
- name: the parameter has the value
  send: GET http://shop.example.com/?animal=whale
  expect: {backend: whale}
- name: extra parameters are ignored
  send: GET http://shop.example.com/?color=blue&animal=whale&x
  expect: {backend: whale}
- name: both parameters of a match must be there
  send: GET http://shop.example.com/?animal=dolphin&color=blue
  expect: {backend: dolphin}
- name: one of two parameters is not enough
  send: GET http://shop.example.com/?animal=dolphin
  expect: {backend: any}
- name: letter case matters in the name
  send: GET http://shop.example.com/?Animal=whale
  expect: {backend: any}
- name: letter case matters in the value
  send: GET http://shop.example.com/?animal=Whale
  expect: {backend: any}
- name: the first value of a repeated parameter is used
  send: GET http://shop.example.com/?animal=whale&animal=cat
  expect: {backend: whale}
- name: without a query
  send: GET http://shop.example.com/
  expect: {backend: any}
