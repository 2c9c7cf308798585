apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec:
  controllerName: config.aether.io/gateway-controller
  parametersRef: {group: "", kind: ConfigMap, name: own, namespace: default}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec:
  controllerName: config.aether.io/gateway-controller
  parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own, namespace: default}
