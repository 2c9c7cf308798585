# Backends that are missing, unsupported, not granted or without weight. Their requests get 500.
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
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: good}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: h2c}
spec: {ports: [{port: 80, appProtocol: kubernetes.io/h2c}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: wss}
spec: {ports: [{port: 80, appProtocol: kubernetes.io/wss}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: udp}
spec: {ports: [{port: 80, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: external}
spec: {ports: [{port: 80}], type: ExternalName, externalName: example.com}
---
apiVersion: v1
kind: Service
metadata: {namespace: vault, name: granted}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: vault, name: secret}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: vault, name: shop}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: granted}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: missing, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [missing.example.com]
  rules:
  - {backendRefs: [{name: good, port: 80, weight: 3}, {name: nowhere, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: port, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [port.example.com]
  rules:
  - {backendRefs: [{name: good, port: 81}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: no-port, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [no-port.example.com]
  rules:
  - {backendRefs: [{name: good}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: kind, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [kind.example.com]
  rules:
  - {backendRefs: [{kind: Bucket, group: example.com, name: good, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: h2c, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [h2c.example.com]
  rules:
  - {backendRefs: [{name: h2c, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: wss, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [wss.example.com]
  rules:
  - {backendRefs: [{name: wss, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: udp, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [udp.example.com]
  rules:
  - {backendRefs: [{name: udp, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: external, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [external.example.com]
  rules:
  - {backendRefs: [{name: external, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: granted, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [granted.example.com]
  rules:
  - {backendRefs: [{name: granted, port: 80, namespace: vault}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: not-granted, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [not-granted.example.com]
  rules:
  - {backendRefs: [{name: secret, port: 80, namespace: vault}, {name: good, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: zero, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [zero.example.com]
  rules:
  - {backendRefs: [{name: good, port: 80, weight: 0}, {name: h2c, port: 80, weight: 2}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: all-zero, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [all-zero.example.com]
  rules:
  - {backendRefs: [{name: good, port: 80, weight: 0}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: none, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [none.example.com]
  rules:
  - {matches: [{path: {value: /}}]}
