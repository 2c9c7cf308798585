# TLS listeners can share a port with HTTPS listeners, and a UDP listener with any other protocol.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: v1
kind: Secret
metadata: {namespace: shop, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: shop, name: edge}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: Same}}
  listeners:
  - {name: https, port: 443, protocol: HTTPS, hostname: www.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: tls, port: 443, protocol: TLS, tls: {mode: Passthrough}}
  - {name: no-certificate, port: 443, protocol: TLS, hostname: db.example.com, tls: {mode: Terminate, certificateRefs: [{name: nowhere}]}}
  - {name: udp, port: 443, protocol: UDP}
  - {name: same-host-https, port: 444, protocol: HTTPS, hostname: a.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: same-host-tls, port: 444, protocol: TLS, hostname: a.example.com, tls: {mode: Passthrough}}
  - {name: tcp-with-http, port: 80, protocol: TCP}
  - {name: http-with-tcp, port: 80, protocol: HTTP}
  - {name: twice-a, port: 53, protocol: UDP}
  - {name: twice-b, port: 53, protocol: UDP}
  - {name: tcp, port: 53, protocol: TCP}
  - {name: tcp-with-host, port: 54, protocol: TCP, hostname: a.example.com}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: more}
spec:
  parentRef: {name: edge}
  listeners:
  - {name: taken, port: 53, protocol: TCP}
  - {name: tcp-with-tls, port: 443, protocol: TCP}
  - {name: tls, port: 443, protocol: TLS, hostname: set.example.com, tls: {mode: Passthrough}}
