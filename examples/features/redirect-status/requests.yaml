# RequestRedirect supports the status codes 301, 302 (the default), 303, 307 and 308.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoute303RedirectStatusCode, HTTPRoute307RedirectStatusCode, HTTPRoute308RedirectStatusCode]
requests:
- name: 301
  send: POST http://shop.example.com/301
  body: hello
  expect: {status: 301, backend: none, headers: {location: "http://www.example.com:8080/301"}}

- name: 302
  send: POST http://shop.example.com/302
  body: hello
  expect: {status: 302, backend: none, headers: {location: "http://www.example.com:8080/302"}}

- name: 303
  send: POST http://shop.example.com/303
  body: hello
  expect: {status: 303, backend: none, headers: {location: "http://www.example.com:8080/303"}}

- name: 307
  send: POST http://shop.example.com/307
  body: hello
  expect: {status: 307, backend: none, headers: {location: "http://www.example.com:8080/307"}}

- name: 308
  send: POST http://shop.example.com/308
  body: hello
  expect: {status: 308, backend: none, headers: {location: "http://www.example.com:8080/308"}}

- name: 301 to https
  send: POST http://shop.example.com/s301?a=b
  body: hello
  expect: {status: 301, backend: none, headers: {location: "https://shop.example.com/s301?a=b"}}

- name: 302 to https
  send: POST http://shop.example.com/s302?a=b
  body: hello
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com/s302?a=b"}}

- name: 303 to https
  send: POST http://shop.example.com/s303?a=b
  body: hello
  expect: {status: 303, backend: none, headers: {location: "https://shop.example.com/s303?a=b"}}

- name: 307 to https
  send: POST http://shop.example.com/s307?a=b
  body: hello
  expect: {status: 307, backend: none, headers: {location: "https://shop.example.com/s307?a=b"}}

- name: 308 to https
  send: POST http://shop.example.com/s308?a=b
  body: hello
  expect: {status: 308, backend: none, headers: {location: "https://shop.example.com/s308?a=b"}}
