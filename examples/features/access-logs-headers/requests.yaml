# GatewayParameters adds request and response headers to access logs, without credentials.
apiVersion: features.aether.io/v1
kind: Requests
requests:
- name: headers are logged without queries and tokens
  send: GET http://shop.example.com/old?code=1234
  headers:
    x-tenant: blue
    referer: https://mail.example.com/inbox?session=1234
    x-caller: eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhbm4ifQ.c2lnbmF0dXJl
  expect:
    status: 302
    accessLog:
      request_header_x_tenant: blue
      request_header_referer: https://mail.example.com/inbox
      request_header_x_caller: "[redacted]"
      response_header_location: https://new.example.com/old
