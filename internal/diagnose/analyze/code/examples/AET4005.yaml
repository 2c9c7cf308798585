apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: infra}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: true
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: infra}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: infra}
spec:
  proxy:
    accessLogsEnabled: true
