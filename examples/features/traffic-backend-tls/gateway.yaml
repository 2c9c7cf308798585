apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: web
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}
  listeners:
  - name: http
    protocol: HTTP
    port: 8080
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  backends: {allowUnverifiedTLS: true}
