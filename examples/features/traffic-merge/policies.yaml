apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: limits
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  binding: true
  maxRequestBodyKiB: 1
  circuitBreaker: {maxRequests: 500}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: defaults
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  compression: {algorithms: [Gzip]}
  timeouts: {request: 30s}
  loadBalancer: {type: Random}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: api
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: api}
  merge: true
  retry: {attempts: 2}
  loadBalancer: {type: RoundRobin}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: upload
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: upload}
  maxRequestBodyKiB: 1024
