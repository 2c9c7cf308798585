# GatewayParameters verifies the clients of some hostnames, and describes their certificates to backends.
apiVersion: features.aether.io/v1
kind: Requests
authorities:
- name: public
- {name: staff, configMap: default/staff-ca}
- {name: partners, configMap: default/partner-ca}
certificates:
- {secret: default/shop, hosts: ["*.example.com"], authority: public}
clients:
- {name: ann, authority: staff}
- {name: bob, authority: partners}
requests:
- name: the backend learns who the client is
  send: GET https://admin.example.com/
  client: ann
  expect:
    backend: shop
    seen: {headers: {ssl-client-verify: SUCCESS, ssl-client-subject-dn: CN=ann, ssl-client-cert: "/^-----BEGIN%20CERTIFICATE-----%0A.+$/"}}
- name: each hostname has its own CA
  send: GET https://admin.example.com/
  client: bob
  expect: {fails: request}
- name: an optional certificate may be missing
  send: GET https://api.example.com/
  expect:
    backend: shop
    seen: {headers: {ssl-client-verify: NONE, ssl-client-subject-dn: null}}
- name: other hostnames need no certificate, and clients cannot set the headers
  send: GET https://shop.example.com/
  headers: {ssl-client-verify: SUCCESS}
  expect:
    backend: shop
    seen: {headers: {ssl-client-verify: null}}
- name: a connection for another hostname cannot be reused
  send: GET https://admin.example.com/
  sni: shop.example.com
  expect: {status: 421}
- name: plain HTTP is redirected
  send: GET http://admin.example.com/users?page=2
  expect:
    status: 308
    headers: {location: "https://admin.example.com:8443/users?page=2"}
