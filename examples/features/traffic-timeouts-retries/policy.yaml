apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: defaults
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: web
  timeouts:
    request: 700ms
  retry:
    attempts: 2
    codes: [503]
