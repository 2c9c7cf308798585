# An invalid backend of a TCPRoute or UDPRoute keeps its share of the traffic, which is rejected.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: shop, name: edge}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: tcp, port: 53, protocol: TCP}
  - {name: udp, port: 53, protocol: UDP}
  - {name: zero, port: 54, protocol: TCP}
  - {name: rules, port: 55, protocol: TCP}
  - {name: granted, port: 56, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: dns}
spec:
  ports: [{name: tcp, port: 53}, {name: udp, port: 53, protocol: UDP}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: dns, labels: {kubernetes.io/service-name: dns}}
ports: [{name: tcp, port: 1053}, {name: udp, port: 2053, protocol: UDP}]
endpoints: [{addresses: [10.0.0.1]}, {addresses: [10.0.0.2]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: empty}
spec:
  ports: [{port: 53}]
---
apiVersion: v1
kind: Service
metadata: {namespace: other, name: far}
spec:
  ports: [{port: 53, protocol: UDP}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: other, name: far, labels: {kubernetes.io/service-name: far}}
ports: [{port: 53, protocol: UDP}]
endpoints: [{addresses: [10.0.1.1]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: other, name: udp}
spec:
  from: [{group: gateway.networking.k8s.io, kind: UDPRoute, namespace: shop}]
  to: [{group: "", kind: Service}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {namespace: shop, name: weights, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: tcp}]
  rules: [{backendRefs: [{name: dns, port: 53, weight: 5}, {name: empty, port: 53, weight: 2}, {namespace: other, name: far, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {namespace: shop, name: newer, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: tcp}]
  rules: [{backendRefs: [{name: dns, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {namespace: shop, name: zero}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: zero}]
  rules: [{backendRefs: [{name: dns, port: 53, weight: 0}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {namespace: shop, name: two-rules}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: rules}]
  rules: [{backendRefs: [{name: dns, port: 53}]}, {backendRefs: [{name: empty, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {namespace: shop, name: weights, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge, sectionName: udp}]
  rules: [{backendRefs: [{name: dns, port: 53, weight: 2}, {namespace: other, name: far, port: 53}, {name: empty, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {namespace: shop, name: granted, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: shop, name: edge}]
  rules: [{backendRefs: [{namespace: other, name: far, port: 53}]}]
