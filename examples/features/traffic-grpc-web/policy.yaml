apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: browsers
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: GRPCRoute, name: shop}
  grpcWeb: {allowOrigins: ["https://app.example.com"]}
