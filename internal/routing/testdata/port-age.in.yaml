# The oldest claim wins a shared port. A ListenerSet does not inherit the age of an older Gateway.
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
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: younger, creationTimestamp: "2026-02-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners: [{name: http, port: 9090, protocol: HTTP}, {name: early, port: 9091, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: takes-what-is-there, creationTimestamp: "2026-03-01T00:00:00Z"}
spec:
  parentRef: {name: oldest, namespace: infra}
  listeners: [{name: http, port: 9090, protocol: HTTP}, {name: own, port: 9092, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: was-there-first, creationTimestamp: "2026-01-15T00:00:00Z"}
spec:
  parentRef: {name: oldest, namespace: infra}
  listeners: [{name: http, port: 9091, protocol: HTTP}]
---
# This ListenerSet predates its Gateway, so its claim dates from the Gateway's creation.
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: shop, name: before-its-gateway, creationTimestamp: "2025-01-01T00:00:00Z"}
spec:
  parentRef: {name: younger, namespace: infra}
  listeners: [{name: http, port: 80, protocol: HTTP}]
