apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: staff
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  basic:
    secretRef: {name: users}
    realm: Shop
    userHeader: X-User
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: probes
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: healthz}
  public: true
