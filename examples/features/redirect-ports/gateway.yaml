apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
# Ports below 1024 need root. To run this example, add --port-offset 10000 and use port 10080.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: web
spec:
  gatewayClassName: coxswain
  listeners:
  - name: http
    protocol: HTTP
    port: 80
  - name: http-alt
    protocol: HTTP
    port: 8080
  - name: https
    protocol: HTTPS
    port: 443
    tls:
      certificateRefs:
      - name: shop
  - name: https-alt
    protocol: HTTPS
    port: 8443
    tls:
      certificateRefs:
      - name: shop
