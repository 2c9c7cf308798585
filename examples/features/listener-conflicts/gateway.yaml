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
  # Two protocols on one port conflict. The CRD itself rejects listeners with the same port, protocol
  # and hostname.
  - {name: plain, protocol: HTTP, port: 8080}
  - name: secure
    protocol: HTTPS
    port: 8080
    tls: {certificateRefs: [{name: shop}]}
  - {name: fine, protocol: HTTP, port: 8081}
  # This protocol is not supported.
  - {name: unknown, protocol: example.com/fax, port: 8085}
