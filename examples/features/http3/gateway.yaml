apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  clients:
    http3: {enabled: true}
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
  # The proxy serves this listener on TCP port 8443 and on UDP port 8443.
  - name: https
    protocol: HTTPS
    port: 8443
    tls:
      certificateRefs:
      - name: shop
