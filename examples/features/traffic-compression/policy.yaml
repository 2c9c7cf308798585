apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: compress
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: web
  compression:
    algorithms: [Brotli, Zstd, Gzip]
    minBytes: 64
