apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: self-signed
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  backendTLS: {insecureSkipVerify: true, serverName: shop.internal}
