# A redirect uses the filter's port, then the default port of the filter's scheme, then the listener's port.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRoutePathRedirect, HTTPRouteSchemeRedirect, HTTPRoutePortRedirect]
authorities:
- name: public
certificates:
- secret: default/shop
  hosts: [shop.example.com, "*.wild.example.com"]
requests:
- name: /moved by http at port 80
  send: GET http://shop.example.com:80/moved
  port: 80
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com/new"}}
- name: /secure by http at port 80
  send: GET http://shop.example.com:80/secure
  port: 80
  expect: {status: 308, backend: none, headers: {location: "https://shop.example.com/secure"}}
- name: /plain by http at port 80
  send: GET http://shop.example.com:80/plain
  port: 80
  expect: {status: 307, backend: none, headers: {location: "http://shop.example.com/plain"}}
- name: /443 by http at port 80
  send: GET http://shop.example.com:80/443
  port: 80
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:443/443"}}
- name: /moved by http at port 8080
  send: GET http://shop.example.com:8080/moved
  port: 8080
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:8080/new"}}
- name: /secure by http at port 8080
  send: GET http://shop.example.com:8080/secure
  port: 8080
  expect: {status: 308, backend: none, headers: {location: "https://shop.example.com/secure"}}
- name: /plain by http at port 8080
  send: GET http://shop.example.com:8080/plain
  port: 8080
  expect: {status: 307, backend: none, headers: {location: "http://shop.example.com/plain"}}
- name: /443 by http at port 8080
  send: GET http://shop.example.com:8080/443
  port: 8080
  expect: {status: 302, backend: none, headers: {location: "http://shop.example.com:443/443"}}
- name: /moved by https at port 443
  send: GET https://shop.example.com:443/moved
  port: 443
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com/new"}}
- name: /secure by https at port 443
  send: GET https://shop.example.com:443/secure
  port: 443
  expect: {status: 308, backend: none, headers: {location: "https://shop.example.com/secure"}}
- name: /plain by https at port 443
  send: GET https://shop.example.com:443/plain
  port: 443
  expect: {status: 307, backend: none, headers: {location: "http://shop.example.com/plain"}}
- name: /443 by https at port 443
  send: GET https://shop.example.com:443/443
  port: 443
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com/443"}}
- name: /moved by https at port 8443
  send: GET https://shop.example.com:8443/moved
  port: 8443
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com:8443/new"}}
- name: /secure by https at port 8443
  send: GET https://shop.example.com:8443/secure
  port: 8443
  expect: {status: 308, backend: none, headers: {location: "https://shop.example.com/secure"}}
- name: /plain by https at port 8443
  send: GET https://shop.example.com:8443/plain
  port: 8443
  expect: {status: 307, backend: none, headers: {location: "http://shop.example.com/plain"}}
- name: /443 by https at port 8443
  send: GET https://shop.example.com:8443/443
  port: 8443
  expect: {status: 302, backend: none, headers: {location: "https://shop.example.com/443"}}
# Wildcard hosts get the same Location, except that Envoy includes the scheme's default port if the
# request's Host has a port.
- name: a wildcard, no port in the Host
  send: GET http://a.wild.example.com/moved
  port: 80
  expect: {status: 302, backend: none, headers: {location: "http://a.wild.example.com/new"}}
- name: a wildcard, no port in the Host, at another port
  send: GET http://a.wild.example.com/moved
  port: 8080
  expect: {status: 302, backend: none, headers: {location: "http://a.wild.example.com:8080/new"}}
- name: a wildcard, a port in the Host, at another port
  send: GET https://a.wild.example.com:8443/moved
  port: 8443
  expect: {status: 302, backend: none, headers: {location: "https://a.wild.example.com:8443/new"}}
- name: a wildcard, to https
  send: GET http://a.wild.example.com/secure
  port: 80
  expect: {status: 308, backend: none, headers: {location: "https://a.wild.example.com/secure"}}
- name: a wildcard, a port in the Host that is not needed
  send: GET https://a.wild.example.com:443/moved
  port: 443
  expect: {status: 302, backend: none, headers: {location: "https://a.wild.example.com:443/new"}}
