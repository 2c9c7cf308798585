# A TrafficPolicy selects the load balancer, and adds health checks and a circuit breaker.
apiVersion: features.aether.io/v1
kind: Requests
backends:
  dead: {absent: true}
requests:
- name: requests avoid the endpoint that fails its health check, even without retries
  send: GET http://shop.example.com/
  times: 20
  expect: {shares: {one: 8-12, two: 8-12}}
- name: a hashed request moves on if its endpoint is dead
  send: GET http://cart.example.com/
  headers: {cookie: session=ann}
  times: 10
  expect: {shares: {one: 0-10, two: 0-10}}
statuses:
- object: TrafficPolicy/default/shop
  parent: web
  conditions: {Accepted: True Accepted}
- object: TrafficPolicy/default/cart
  parent: web
  conditions: {Accepted: True Accepted}
