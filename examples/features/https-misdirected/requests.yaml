# A request for another listener's host gets 421, which tells the client to open a new connection.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayHTTPSListenerDetectMisdirectedRequests]
authorities:
- name: public
certificates:
# One certificate covers both names, so a browser would reuse the connection.
- {secret: default/both, hosts: [shop.example.com, blog.example.com]}
requests:
- name: the host of the connection
  send: GET https://shop.example.com/
  protocol: HTTP/2
  expect: {backend: shop}
- name: a host of another listener
  send: GET https://blog.example.com/
  sni: shop.example.com
  protocol: HTTP/2
  expect: {status: 421, backend: none}
- name: another listener's host over HTTP/1.1
  send: GET https://blog.example.com/
  sni: shop.example.com
  expect: {status: 421, backend: none}
- name: another listener's host with a trailing dot
  send: GET https://blog.example.com./
  sni: shop.example.com
  expect: {status: 421, backend: none}
- name: the host of the connection with a dot at the end and in other letter case
  send: GET https://Shop.example.com./
  sni: shop.example.com
  expect: {backend: shop, seen: {host: Shop.example.com.}}
- name: a host that matches no listener
  send: GET https://nobody.example.com/
  sni: shop.example.com
  expect: {status: 404, backend: none}
