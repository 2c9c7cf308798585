apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain, namespace: shop}
spec:
  controllerName: config.aether.io/gateway-controller
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec:
  controllerName: config.aether.io/gateway-controller
