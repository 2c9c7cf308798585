# WebSockets work over TLS, both on HTTPS listeners and to backends with appProtocol kubernetes.io/wss.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteBackendProtocolWebSocket, BackendTLSPolicy]
authorities:
- name: public
- name: internal
  configMap: default/internal-ca
certificates:
- secret: default/shop
  hosts: [shop.example.com]
backends:
  safe: {hosts: [safe.internal], authority: internal}
requests:
- name: wss to the Gateway, ws to the backend
  send: GET https://shop.example.com/plain?x=1
  socket: [hello, "", bye]
  expect:
    backend: plain
    certificate: shop.example.com
    headers: {upgrade: websocket}
    seen: {tls: false, host: shop.example.com, headers: {x-forwarded-proto: https}}
- name: ws to the Gateway, wss to the backend
  send: GET http://shop.example.com/safe
  socket: [hello]
  expect:
    backend: safe
    headers: {upgrade: websocket}
    seen: {tls: true, serverName: safe.internal, protocol: HTTP/1.1, host: shop.example.com}
- name: wss all the way
  send: GET https://shop.example.com/safe
  socket: [hello, bye]
  expect:
    backend: safe
    seen: {tls: true, serverName: safe.internal}
- name: an ordinary request is served normally
  send: GET https://shop.example.com/safe
  expect: {backend: safe, seen: {tls: true}}
- name: wss without a BackendTLSPolicy does not fall back to plaintext
  send: GET https://shop.example.com/unsaid
  expect: {status: 500, backend: none}
statuses:
- object: HTTPRoute/default/unsaid
  parent: web
  conditions: {Accepted: True Accepted, ResolvedRefs: False UnsupportedProtocol}
