# HTTP/3 adds a QUIC listener to each HTTPS port, unless the PROXY protocol is required or the UDP port is taken.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller, parametersRef: {group: config.aether.io, kind: GatewayParameters, namespace: infra, name: class}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: class}
spec: {clients: {http3: {enabled: true}}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: proxied}
spec: {clients: {proxyProtocol: {mode: Require}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: direct, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP}
  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: proxied, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: proxied}}
  listeners:
  - {name: https, port: 444, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: taken, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: https, port: 445, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: udp, port: 445, protocol: UDP}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: younger, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: udp, port: 443, protocol: UDP}
