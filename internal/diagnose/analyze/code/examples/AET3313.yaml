apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: postgres, protocol: TCP, port: 5432}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: office}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  clientIP: {allow: [192.0.2.0/24]}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: postgres, protocol: TCP, port: 5432}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: office}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: http}]
  clientIP: {allow: [192.0.2.0/24]}
