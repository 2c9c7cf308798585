apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  rules:
  - name: admin
    matches: [{path: {value: /admin}}]
    backendRefs: [{name: admin, port: 80}]
  - name: reports
    matches: [{path: {value: /reports}}]
    backendRefs: [{name: admin, port: 80}]
  - name: pages
    retry: {attempts: 1, codes: [503]}
    sessionPersistence: {sessionName: cart}
    backendRefs: [{name: stable, port: 80, weight: 9}, {name: canary, port: 80}]
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: everyone}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  public: true
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: office}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: admin}]
  clientIP: {allow: [192.0.2.0/24]}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: reports}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: reports}]
  basic: {secretRef: {name: users}}
---
apiVersion: v1
kind: Secret
metadata: {name: users}
stringData: {auth: "ann:x"}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: defaults}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  compression: {algorithms: [Gzip]}
  timeouts: {request: 30s}
  loadBalancer: {type: RoundRobin}
