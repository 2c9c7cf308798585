# All conflicting listeners are rejected. The Gateway's other listeners are served.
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
  - {name: good, port: 8080, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: twin-a, port: 80, protocol: HTTP, hostname: "a.example.com", allowedRoutes: {namespaces: {from: All}}}
  - {name: twin-b, port: 80, protocol: HTTP, hostname: "A.example.com", allowedRoutes: {namespaces: {from: All}}}
  - {name: beside, port: 80, protocol: HTTP, hostname: "b.example.com", allowedRoutes: {namespaces: {from: All}}}
  - {name: plain, port: 443, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: secure, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: all-bad, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: twin-a, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: twin-b, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
