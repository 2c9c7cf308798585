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
  addresses:
  - {type: IPAddress, value: 127.0.0.1}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: elsewhere
spec:
  gatewayClassName: coxswain
  addresses:
  - {type: IPAddress, value: 192.0.2.1} # not an address of this machine
  listeners:
  - {name: http, protocol: HTTP, port: 8081}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: named
spec:
  gatewayClassName: coxswain
  addresses:
  - {type: NamedAddress, value: somewhere}
  listeners:
  - {name: http, protocol: HTTP, port: 8082}
