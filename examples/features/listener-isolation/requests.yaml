# A request uses only the routes of the most specific listener for its host.
apiVersion: features.aether.io/v1
kind: Requests
features: [GatewayHTTPListenerIsolation]
requests:
- name: an exact host uses its own listener
  send: GET http://abc.foo.example.com/exact
  expect: {backend: web}
- name: an exact host ignores the wildcard listener's routes
  send: GET http://abc.foo.example.com/wildcard
  expect: {status: 404, backend: none}
- name: an exact host ignores the catch-all listener's routes
  send: GET http://abc.foo.example.com/empty
  expect: {status: 404, backend: none}
- name: the more specific wildcard
  send: GET http://bar.foo.example.com/foo
  expect: {backend: web}
- name: the less specific wildcard's routes are ignored
  send: GET http://bar.foo.example.com/wildcard
  expect: {status: 404, backend: none}
- name: the less specific wildcard
  send: GET http://bar.example.com/wildcard
  expect: {backend: web}
- name: a host that no listener names
  send: GET http://bar.com/empty
  expect: {backend: web}
- name: an unlisted host uses only the catch-all listener's routes
  send: GET http://bar.com/wildcard
  expect: {status: 404, backend: none}
