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
  listeners:
  - name: https # browsers send the session cookies only over HTTPS
    protocol: HTTPS
    port: 8443
    tls:
      certificateRefs:
      - name: shop
