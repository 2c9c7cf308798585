apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: "", kind: ConfigMap, name: own}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
