# The class's parameters supply defaults field by field. A Gateway with an invalid parametersRef is not served with defaults.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: tuned}
spec: {controllerName: config.aether.io/gateway-controller, parametersRef: {group: config.aether.io, kind: GatewayParameters, namespace: aether-system, name: defaults}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: broken}
spec: {controllerName: config.aether.io/gateway-controller, parametersRef: {group: config.aether.io, kind: GatewayParameters, name: defaults}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: aether-system, name: defaults}
spec: {mode: Dedicated, routeScopes: PerHost, drainSeconds: 30}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: shared}
spec: {mode: Shared}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: inherits, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: tuned
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: overrides, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: tuned
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: shared}}
  listeners:
  - {name: http, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: missing, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: nowhere}}
  listeners:
  - {name: http, port: 82, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: kind, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: "", kind: ConfigMap, name: x}}
  listeners:
  - {name: http, port: 83, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: of-broken, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: broken
  listeners:
  - {name: http, port: 84, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
