# Unsupported protocols, kinds and values get the conditions that the Gateway API specifies.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: sctp, port: 1000, protocol: example.com/sctp}
  - {name: passthrough, port: 1001, protocol: HTTPS, tls: {mode: Passthrough}}
  - {name: kinds, port: 80, protocol: HTTP, allowedRoutes: {kinds: [{kind: TCPRoute}, {kind: HTTPRoute}]}}
  - {name: no-kinds, port: 81, protocol: HTTP, allowedRoutes: {kinds: [{kind: HTTPRoute, group: example.com}]}}
  - {name: options, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}], options: {example.com/ciphers: weak}}}
  - {name: no-host, port: 82, protocol: HTTP, hostname: "under_score.example.com", allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: no-port, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: high, port: 60000, protocol: HTTP}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: a}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: infra, name: no-kinds, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{name: web, sectionName: no-kinds}]
  rules:
  - {backendRefs: [{name: a, port: 80}]}
