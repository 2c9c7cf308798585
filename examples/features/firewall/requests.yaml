# A firewall protects a Gateway with the OWASP Core Rule Set, and two rules of a route have exceptions.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: an ordinary request passes
  send: GET http://shop.example.com/?q=shirt
  expect: {backend: shop}
- name: an SQL injection is rejected
  send: GET http://shop.example.com/?q=1%27+OR+1=1--
  expect:
    status: 403
    backend: none
    accessLog: {firewall: denied, firewall_rules: "942100"}
- name: an excluded rule does not run
  send: GET http://shop.example.com/reports?q=1%27+OR+1=1--
  expect: {backend: shop}
- name: the other rules still run
  send: GET http://shop.example.com/reports?q=/etc/passwd
  expect: {status: 403, backend: none}
- name: audit mode only reports
  send: GET http://shop.example.com/beta?q=1%27+OR+1=1--
  expect:
    backend: shop
    accessLog: {firewall: audited, firewall_rules: "942100"}
