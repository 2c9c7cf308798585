apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec:
  mode: Dedicated
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec:
  controllerName: config.aether.io/gateway-controller
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec:
  mode: Dedicated
