# A backend's header filters apply only to its requests, after the rule's filters.
apiVersion: features.aether.io/v1
kind: Requests
features: [HTTPRouteBackendRequestHeaderModification]
requests:
- name: the filters of the first backend
  send: GET http://shop.example.com/first
  expect:
    backend: v1
    headers: {x-served-by: v1}
    seen: {headers: {x-track: stable, x-rule: "yes"}}
- name: the filters of the second backend
  send: GET http://shop.example.com/second
  expect:
    backend: v2
    headers: {x-served-by: null}
    seen: {headers: {x-track: canary, x-rule: "yes"}}
- name: weighted backends each use their own filters
  send: GET http://shop.example.com/shared
  times: 20
  expect:
    headers: {x-matches: null}
    shares: {v1: 1-19, v2: 1-19}
- name: the backend's filter comes after the rule's
  send: GET http://shop.example.com/order
  expect:
    seen: {headers: {x-order: "/^rule, ?backend$/"}}
