# A Gateway's listeners take precedence, then its ListenerSets by age. Routes attach only to their direct parent.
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
  allowedListeners: {namespaces: {from: Selector, selector: {matchLabels: {team: red}}}}
  listeners:
  - {name: http, port: 80, protocol: HTTP, hostname: gw.example.com, allowedRoutes: {namespaces: {from: All}}}
  - {name: https, port: 443, protocol: HTTPS, hostname: gw.example.com, tls: {certificateRefs: [{name: cert}]}, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: Namespace
metadata: {name: red, labels: {team: red}}
---
apiVersion: v1
kind: Namespace
metadata: {name: red-too, labels: {team: red}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: red, name: older, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRef: {name: web, namespace: infra}
  listeners:
  - {name: http, port: 80, protocol: HTTP, hostname: older.example.com}
  - {name: https, port: 443, protocol: HTTPS, hostname: older.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: like-the-gateways, port: 80, protocol: HTTP, hostname: gw.example.com}
  - {name: other-protocol, port: 443, protocol: HTTP, hostname: o.example.com}
  - {name: tcp, port: 80, protocol: TCP}
  - {name: twin-a, port: 81, protocol: HTTP, hostname: twin.example.com}
  - {name: twin-b, port: 81, protocol: HTTP, hostname: twin.example.com}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: red-too, name: younger, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRef: {name: web, namespace: infra}
  listeners:
  - {name: http, port: 80, protocol: HTTP, hostname: older.example.com}
  - {name: wild, port: 443, protocol: HTTPS, hostname: "*.example.com", tls: {certificateRefs: [{name: cert}]}}
  - {name: twin, port: 81, protocol: HTTP, hostname: twin.example.com}
---
# A ReferenceGrant for a Gateway does not cover its ListenerSets, and vice versa.
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: red, name: by-the-gateways-grant, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRef: {name: web, namespace: infra}
  listeners: [{name: https, port: 443, protocol: HTTPS, hostname: a.vault, tls: {certificateRefs: [{name: for-gateways, namespace: vault}]}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: red, name: by-its-own-grant, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  parentRef: {name: web, namespace: infra}
  listeners: [{name: https, port: 443, protocol: HTTPS, hostname: b.vault, tls: {certificateRefs: [{name: for-sets, namespace: vault}]}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: blue, name: not-allowed, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRef: {name: web, namespace: infra}
  listeners: [{name: http, port: 80, protocol: HTTP, hostname: blue.example.com}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: red, name: of-nobody, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRef: {name: nobody, namespace: infra}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: red, name: to-the-set, creationTimestamp: "2026-01-05T00:00:00Z"}
spec: {parentRefs: [{kind: ListenerSet, name: older}], rules: [{backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: red, name: to-the-sets-port, creationTimestamp: "2026-01-05T00:00:00Z"}
spec: {parentRefs: [{kind: ListenerSet, name: older, port: 443}, {kind: ListenerSet, name: older, sectionName: nowhere}], rules: [{matches: [{path: {value: /port}}], backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: red, name: to-the-gateway, creationTimestamp: "2026-01-05T00:00:00Z"}
spec: {parentRefs: [{name: web, namespace: infra}, {name: web, namespace: infra, sectionName: wild}], rules: [{matches: [{path: {value: /gw}}], backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: blue, name: from-elsewhere, creationTimestamp: "2026-01-05T00:00:00Z"}
spec: {parentRefs: [{kind: ListenerSet, name: older, namespace: red}, {kind: ListenerSet, name: not-allowed}], rules: [{backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: red-too, name: isolated, creationTimestamp: "2026-01-05T00:00:00Z"}
spec: {parentRefs: [{kind: ListenerSet, name: younger, sectionName: wild}], hostnames: [older.example.com, x.example.com], rules: [{backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: red, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: red, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: red-too, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@other", tls.key: "@other"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: vault, name: for-gateways}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: vault, name: for-sets}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: vault, name: gateways}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: red}, {group: gateway.networking.k8s.io, kind: Gateway, namespace: infra}]
  to: [{group: "", kind: Secret, name: for-gateways}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: vault, name: sets}
spec:
  from: [{group: gateway.networking.k8s.io, kind: ListenerSet, namespace: red}]
  to: [{group: "", kind: Secret, name: for-sets}]
