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
  name: edge
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: edge}
  listeners:
  # DNS uses TCP for large responses. The two protocols can have the same port number.
  - {name: dns, protocol: UDP, port: 8053}
  - {name: dns-tcp, protocol: TCP, port: 8053}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: edge
spec:
  clients:
    # DNS sessions are short. Raise the value for a server that sends after a long silence. The default is 30.
    udpIdleTimeoutSeconds: 10
