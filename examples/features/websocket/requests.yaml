# WebSockets work with HTTP/1.1 backends, with or without appProtocol kubernetes.io/ws.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteBackendProtocolWebSocket]
requests:
- name: without an appProtocol
  send: GET http://shop.example.com/plain
  socket: [hello, "", bye]
  expect: {body: '/^.*"backend":"plain".*$/', headers: {upgrade: websocket}}
- name: with kubernetes.io/ws
  send: GET http://shop.example.com/live?x=1
  socket: [hello]
  expect: {backend: live, body: '/^.*"path":"/live\?x=1".*$/'}
- name: an ordinary request is served normally
  send: GET http://shop.example.com/live
  expect: {backend: live}
