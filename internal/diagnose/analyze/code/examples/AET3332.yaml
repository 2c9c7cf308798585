apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  directResponse: {statusCode: 503}
  rewrites: [{pattern: '/api(/.*)', path: $1}]
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  directResponse: {statusCode: 503}
