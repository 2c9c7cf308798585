apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
# A Gateway must declare a listener. This one has an unsupported protocol.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: web
spec:
  gatewayClassName: coxswain
  allowedListeners:
    namespaces: {from: Same}
  listeners:
  - {name: placeholder, protocol: example.com/none, port: 9000}
