# A policy for a whole Gateway reports the layer 4 listeners, unless it restricts nothing.
kind: GatewayClass
metadata: {name: ours}
spec: {controllerName: config.aether.io/gateway-controller}
---
kind: Gateway
metadata: {namespace: shop, name: web}
spec:
  gatewayClassName: ours
  allowedListeners: {namespaces: {from: Same}}
  listeners: [{name: http, protocol: HTTP, port: 80}, {name: postgres, protocol: TCP, port: 5432}]
---
kind: ListenerSet
metadata: {namespace: shop, name: extra}
spec: {parentRef: {name: web}, listeners: [{name: dns, protocol: UDP, port: 53}]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: gateway}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  clientIP: {allow: [192.0.2.0/24]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: listener}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: http}]
  clientIP: {allow: [192.0.2.0/24]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: public}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: ListenerSet, name: extra}]
  public: true
