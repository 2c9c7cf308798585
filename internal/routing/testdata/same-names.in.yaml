# Listeners with the same name in a Gateway and its ListenerSets have separate routes, counts and certificates.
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
  allowedListeners: {namespaces: {from: Same}}
  listeners:
  - {name: main, port: 443, protocol: HTTPS, hostname: a.example.com, tls: {certificateRefs: [{name: one}]}}
  - {name: "443", port: 80, protocol: HTTP, hostname: "*.example.com"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRef: {name: web}
  listeners:
  - {name: main, port: 443, protocol: HTTPS, hostname: b.example.com, tls: {certificateRefs: [{name: two}]}}
  - {name: "443", port: 80, protocol: HTTP, hostname: b.example.com}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: infra, name: another, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRef: {name: web, group: gateway.networking.k8s.io, kind: Gateway, namespace: infra}
  listeners:
  - {name: main, port: 443, protocol: HTTPS, hostname: c.example.com, tls: {certificateRefs: [{name: one}]}}
---
# This parent is not a managed Gateway, although it has the same name as one.
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: infra, name: of-another-kind, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRef: {name: web, group: example.com, kind: Gateway}
  listeners: [{name: main, port: 444, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: infra, name: to-both, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRefs: [{name: web, sectionName: main}, {name: web, kind: ListenerSet, sectionName: main}]
  rules: [{backendRefs: [{name: app, port: 80}]}]
---
# The ListenerSet has a more specific listener for this host than the Gateway.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: infra, name: to-the-gateway, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRefs: [{name: web}]
  hostnames: [b.example.com, x.example.com]
  rules: [{backendRefs: [{name: app, port: 80}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: infra, name: by-port, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRefs: [{name: web, kind: ListenerSet, port: 443}, {name: web, port: 80, sectionName: main}, {name: another, kind: ListenerSet, port: 80}]
  rules: [{matches: [{path: {value: /port}}], backendRefs: [{name: app, port: 80}]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: infra, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: one}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: two}
type: kubernetes.io/tls
stringData: {tls.crt: "@other", tls.key: "@other"}
