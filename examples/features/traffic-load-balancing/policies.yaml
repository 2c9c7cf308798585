apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  loadBalancer:
    type: RoundRobin
  healthCheck:
    http: {path: /healthz}
  retry:
    attempts: 0
  circuitBreaker:
    maxRequests: 100
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: cart
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: cart
  loadBalancer:
    type: ConsistentHash
    hash: {source: Cookie, name: session}
