# Each hostname of a TLS listener has one route: the one with the most specific hostname, then the oldest.
# A BackendTLSPolicy applies only if the listener terminates TLS.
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
  listeners:
  - {name: pass, port: 443, protocol: TLS, hostname: "*.example.com", tls: {mode: Passthrough}, allowedRoutes: {namespaces: {from: All}}}
  - {name: end, port: 443, protocol: TLS, hostname: end.example.com, tls: {mode: Terminate, certificateRefs: [{name: cert}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: db}
spec:
  ports: [{port: 5432, appProtocol: postgresql}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: db, labels: {kubernetes.io/service-name: db}}
ports: [{port: 5432}]
endpoints: [{addresses: [10.0.0.1]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: db}
spec:
  targetRefs: [{group: "", kind: Service, name: db}]
  validation: {hostname: db.internal, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {namespace: shop, name: wildcard, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: pass}]
  hostnames: ["*.example.com"]
  rules: [{backendRefs: [{name: db, port: 5432}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {namespace: shop, name: both-modes, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge}]
  hostnames: [a.example.com, end.example.com]
  rules: [{backendRefs: [{name: db, port: 5432}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {namespace: shop, name: partly-shadowed, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: pass}]
  hostnames: [a.example.com, b.example.com]
  rules: [{backendRefs: [{name: db, port: 5432}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {namespace: other, name: shadowed, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: pass}]
  hostnames: [b.example.com]
  rules: [{backendRefs: [{namespace: shop, name: db, port: 5432}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {namespace: shop, name: no-common-host}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: pass}]
  hostnames: [example.net]
  rules: [{backendRefs: [{name: db, port: 5432}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {namespace: shop, name: wrong-kind}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: pass}]
  rules: [{backendRefs: [{name: db, port: 5432}]}]
