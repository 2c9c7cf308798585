apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: small
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  maxRequestBodyKiB: 1
