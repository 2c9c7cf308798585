# allowedRoutes.kinds on Gateways and ListenerSets. Status lists the supported kinds and reports the others.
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
  - {name: both, port: 80, protocol: HTTP, allowedRoutes: {kinds: [{kind: TCPRoute}, {kind: HTTPRoute}, {kind: TLSRoute}, {kind: HTTPRoute}]}}
  - {name: none, port: 81, protocol: HTTP, allowedRoutes: {kinds: [{kind: TLSRoute}]}}
  - {name: core, port: 82, protocol: HTTP, allowedRoutes: {kinds: [{group: "", kind: HTTPRoute}]}}
  - {name: tcp, port: 83, protocol: TCP, allowedRoutes: {kinds: [{kind: HTTPRoute}]}}
  - {name: empty, port: 84, protocol: HTTP, allowedRoutes: {kinds: []}}
  - {name: both-bad, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: nowhere}]}, allowedRoutes: {kinds: [{kind: UDPRoute}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: infra, name: more, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRef: {name: web}
  listeners:
  - {name: none, port: 85, protocol: HTTP, allowedRoutes: {kinds: [{kind: TLSRoute}]}}
  - {name: conflicted, port: 80, protocol: HTTP}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: infra, name: app, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRefs:
  - {name: web, sectionName: both}
  - {name: web, sectionName: none}
  - {name: web, sectionName: core}
  - {name: web, sectionName: tcp}
  - {name: web, sectionName: empty}
  - {name: web, sectionName: both-bad}
  - {name: more, kind: ListenerSet}
