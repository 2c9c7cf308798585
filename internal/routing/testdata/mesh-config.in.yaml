# Access log settings come from the namespace's MeshConfig, then the release namespace's, then the system config.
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
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: quiet, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: inherits, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 82, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {namespace: aether-system, name: default, generation: 7}
spec: {proxy: {accessLogsEnabled: true, accessLogSuccessSampleRate: 10}}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {namespace: quiet, name: default}
spec: {proxy: {accessLogsEnabled: false, accessLogEnable: true}}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {namespace: infra, name: not-default}
spec: {proxy: {accessLogsEnabled: false}}
