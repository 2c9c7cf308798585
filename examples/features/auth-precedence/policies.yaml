apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: office
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  binding: true
  clientIP: {allow: [192.0.2.0/24]}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: staff
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  basic: {secretRef: {name: users}}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: admin
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: admin}
  merge: true
  clientIP: {allow: [192.0.2.7/32, 203.0.113.7/32]}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: probes
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: healthz}
  public: true
