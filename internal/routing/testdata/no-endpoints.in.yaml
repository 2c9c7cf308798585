# Status explains why a backend has no endpoints, unless its weight is 0. ResolvedRefs stays True.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: shop, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: selecting}
spec: {selector: {app: a}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: misspelt}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: misspelt, labels: {kubernetes.io/service-name: mispelt}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: ["10.0.0.1"]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: other-port}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: other-port, labels: {kubernetes.io/service-name: other-port}}
addressType: IPv4
ports: [{name: web, port: 8080}]
endpoints: [{addresses: ["10.0.0.1"]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: starting}
spec: {selector: {app: d}, ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: starting, labels: {kubernetes.io/service-name: starting}}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints: [{addresses: ["10.0.0.1"], conditions: {ready: false}}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: unused}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: r, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{name: web}]
  rules:
  - backendRefs: [{name: selecting, port: 80}, {name: misspelt, port: 80}, {name: unused, port: 80, weight: 0}]
  - matches: [{path: {value: /x}}]
    backendRefs: [{name: other-port, port: 80}, {name: starting, port: 80}, {name: selecting, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: missing, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{name: web}]
  rules:
  - matches: [{path: {value: /y}}]
    backendRefs: [{name: no-1, port: 80}, {name: no-2, port: 80}, {name: no-1, port: 80}, {name: misspelt, port: 81}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: scaled-down}
spec: {selector: {app: e}, ports: [{port: 80}]}
---
# Kubernetes writes this slice for a Service without pods.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: scaled-down, labels: {kubernetes.io/service-name: scaled-down}}
addressType: IPv4
ports: null
endpoints: null
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: scaled-down, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{name: web}]
  rules:
  - matches: [{path: {value: /z}}]
    backendRefs: [{name: scaled-down, port: 80}]
