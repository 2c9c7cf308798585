apiVersion: v1
kind: Namespace
metadata:
  name: team
---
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
  # ListenerSets cannot attach unless the Gateway allows them.
  allowedListeners:
    namespaces: {from: All}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
