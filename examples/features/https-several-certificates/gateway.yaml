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
  - name: shop
    hostname: shop.example.com
    protocol: HTTPS
    port: 8443
    tls: {certificateRefs: [{name: shop}]}
  - name: blog
    hostname: blog.example.com
    protocol: HTTPS
    port: 8443
    tls: {certificateRefs: [{name: blog}]}
  - name: any
    hostname: "*.example.com"
    protocol: HTTPS
    port: 8443
    tls: {certificateRefs: [{name: any}]}
  - name: net
    hostname: "*.example.net"
    protocol: HTTPS
    port: 8443
    # The proxy presents the certificate that matches the SNI name.
    tls: {certificateRefs: [{name: a}, {name: b}]}
