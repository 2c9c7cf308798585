# A TLSRoute forwards connections by server name, with TLS passed through or terminated. It can share a port with HTTPS.
apiVersion: features.aether.io/v1
kind: Requests
features: [TLSRoute, TLSRouteModeTerminate, TLSRouteModeMixed]
authorities:
- name: public
certificates:
- {secret: default/queue, hosts: [queue.example.com]}
- {secret: default/shop, hosts: [shop.example.com]}
backends:
  vault: {hosts: [eu.vault.example.com]}
requests:
- name: a passthrough connection is encrypted up to the backend
  send: GET https://eu.vault.example.com/
  expect:
    backend: vault
    certificate: eu.vault.example.com
    seen: {tls: true, serverName: eu.vault.example.com}
- name: a terminated connection reaches the backend in plaintext
  send: GET https://queue.example.com/
  expect:
    backend: queue
    certificate: queue.example.com
    seen: {tls: false, headers: {x-forwarded-proto: null}}
- name: the HTTPS listener serves the same port
  send: GET https://shop.example.com/
  expect:
    backend: shop
    seen: {headers: {x-forwarded-proto: https}}
- name: a server name without a route is rejected
  send: GET https://us.vault.example.com/
  expect: {fails: handshake}
- name: a request for a TLS listener's host on an HTTPS connection gets 421
  send: GET https://queue.example.com/
  sni: shop.example.com
  expect: {status: 421, backend: none}
