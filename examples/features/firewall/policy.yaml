apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata:
  name: web
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  firewall:
    mode: Enforce
---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata:
  name: reports
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: reports}
  firewall:
    mode: Enforce
    excludedRules:
    - id: 942100
---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata:
  name: beta
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: beta}
  firewall:
    mode: Audit
