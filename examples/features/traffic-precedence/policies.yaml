apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: gateway
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: web
  compression: {algorithms: [Gzip]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: listener
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: web
    sectionName: internal
  compression: {algorithms: [Zstd]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: route
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  compression: {algorithms: [Brotli]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: route-too
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
  compression: {algorithms: [Zstd]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: rule
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
    sectionName: download
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: typo
spec:
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shpo
  compression: {algorithms: [Gzip]}
