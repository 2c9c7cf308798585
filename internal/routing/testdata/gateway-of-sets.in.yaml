# A Gateway without a usable listener still serves the valid listeners of its ListenerSets.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: oldest, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: unsupported, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: sctp, port: 9000, protocol: example.com/sctp}]
---
# An older Gateway owns this port.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: without-its-port, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
# The certificate is missing, but the listener is still accepted.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: unresolved, creationTimestamp: "2026-01-04T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: nowhere}]}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: bad-as-its-set, creationTimestamp: "2026-01-05T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: sctp, port: 9001, protocol: example.com/sctp}]
---
# A ListenerSet cannot fix a problem that affects the whole Gateway.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: at-another-address, creationTimestamp: "2026-01-06T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  addresses: [{value: 192.0.2.1}]
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: sctp, port: 9002, protocol: example.com/sctp}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: of-unsupported, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRef: {name: unsupported, namespace: infra}, listeners: [{name: http, port: 81, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: of-without-its-port, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRef: {name: without-its-port, namespace: infra}, listeners: [{name: http, port: 82, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: of-unresolved, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRef: {name: unresolved, namespace: infra}, listeners: [{name: http, port: 83, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: of-bad, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRef: {name: bad-as-its-set, namespace: infra}, listeners: [{name: https, port: 84, protocol: HTTPS, tls: {certificateRefs: [{name: nowhere}]}}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: of-another-address, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRef: {name: at-another-address, namespace: infra}, listeners: [{name: http, port: 85, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: app, creationTimestamp: "2026-02-01T00:00:00Z"}
spec: {parentRefs: [{kind: ListenerSet, name: of-unsupported}, {kind: ListenerSet, name: of-without-its-port}, {kind: ListenerSet, name: of-unresolved}], rules: [{backendRefs: [{name: app, port: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: app}
spec: {ports: [{port: 80}]}
