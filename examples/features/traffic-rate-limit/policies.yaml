apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  rateLimits:
  - {requests: 4, unit: Hour}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: login
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
    sectionName: login
  rateLimits:
  - {requests: 2, unit: Hour, per: ClientAddress}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: api
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api
  rateLimits:
  - {requests: 2, unit: Hour, per: Header, header: X-API-Key}
