# Client settings in GatewayParameters. The Gateway's settings override the class's field by field.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller, parametersRef: {group: config.aether.io, kind: GatewayParameters, namespace: infra, name: class}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: class}
spec: {clients: {connectionLimit: 1000, proxyProtocol: {mode: Require, trustedCIDRs: ["10.0.0.0/8"]}, tls: {minVersion: "1.3"}}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: own}
spec: {clients: {connectionLimit: 0, proxyProtocol: {mode: Accept}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: by-class, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP}
  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: by-its-own, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners:
  - {name: http, port: 81, protocol: HTTP}
  - {name: https, port: 444, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
