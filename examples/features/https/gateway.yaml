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
  - name: https
    protocol: HTTPS
    port: 8443
    tls:
      # A kubernetes.io/tls Secret. Clients receive its full certificate chain.
      certificateRefs:
      - name: shop
