apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: office
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: admin}
  clientIP:
    allow: [192.0.2.0/24, "2001:db8::/32"]
    deny: [192.0.2.128/25]
