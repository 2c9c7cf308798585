apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: search
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: search}
  timeouts: {idle: 100ms}
