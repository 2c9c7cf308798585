apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: ask
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  external:
    protocol: GRPC
    backendRef: {name: authz, port: 80}
    identityHeaders: [X-User]
