apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: sticky
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  sessionCookie: {name: route, path: /, domain: example.com, maxAgeSeconds: 172800, sameSite: None}
