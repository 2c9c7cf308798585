# A TrafficPolicy compresses responses with an algorithm that the client accepts.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: the first algorithm of the policy wins a tie
  send: GET http://shop.example.com/
  headers: {accept-encoding: "gzip, deflate, br, zstd"}
  expect: {backend: shop, headers: {content-encoding: br, vary: Accept-Encoding}}
- name: the preference of the client wins
  send: GET http://shop.example.com/
  headers: {accept-encoding: "br;q=0.5, zstd"}
  expect: {backend: shop, headers: {content-encoding: zstd}}
- name: a strong ETag becomes weak
  send: GET http://shop.example.com/
  headers: {accept-encoding: gzip, echo-header: 'etag: "v1"'}
  expect: {backend: shop, headers: {content-encoding: gzip, etag: 'W/"v1"'}}
- name: the host may have another letter case
  send: GET http://SHOP.example.com/
  headers: {accept-encoding: gzip}
  expect: {backend: shop, headers: {content-encoding: gzip}}
- name: a client that accepts no algorithm gets the original
  send: GET http://shop.example.com/
  expect: {backend: shop, headers: {content-encoding: null}}
- name: a short response is not compressed
  send: GET http://shop.example.com/
  headers: {accept-encoding: gzip, echo-body: short}
  expect: {backend: shop, headers: {content-encoding: null}, body: short}
- name: an image is not compressed
  send: GET http://shop.example.com/
  headers:
    accept-encoding: gzip
    echo-header: "content-type: image/png"
    echo-body: Aether compresses responses of at least minBytes. Aether compresses responses of at least minBytes.
  expect: {backend: shop, headers: {content-encoding: null}}
- name: nothing is compressed without the policy
  send: GET http://shop.example.com/
  headers: {accept-encoding: gzip}
  without: [TrafficPolicy/default/compress]
  expect: {backend: shop, headers: {content-encoding: null}}
statuses:
- object: TrafficPolicy/default/compress
  parent: web
  conditions: {Accepted: True Accepted}
