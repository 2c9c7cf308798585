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
  listeners:
  # The server name (SNI) of a connection selects one of the three listeners.
  - name: passthrough
    protocol: TLS
    port: 8443
    hostname: "*.vault.example.com"
    tls: {mode: Passthrough}
  - name: terminate
    protocol: TLS
    port: 8443
    hostname: queue.example.com
    tls:
      mode: Terminate
      certificateRefs: [{name: queue}]
  - name: https
    protocol: HTTPS
    port: 8443
    hostname: shop.example.com
    tls:
      certificateRefs: [{name: shop}]
