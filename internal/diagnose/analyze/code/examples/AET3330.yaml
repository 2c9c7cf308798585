apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {backends: {allowUnverifiedTLS: true}}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  backendTLS: {insecureSkipVerify: true}
  timeouts: {request: 30s}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {backends: {allowUnverifiedTLS: true}}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: shop
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: Gateway, name: web}
  timeouts: {request: 30s}
