apiVersion: v1
kind: Pod
metadata: {name: cart, namespace: shop}
spec:
  hostAliases: [{ip: 192.0.2.7, hostnames: [api.example.com]}]
  containers: [{name: cart, image: cart}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
  allow:
  - {hostnames: [api.example.com], ports: [443]}
#### fixed
apiVersion: v1
kind: Pod
metadata: {name: cart, namespace: shop}
spec:
  hostAliases: [{ip: 192.0.2.7, hostnames: [api.example.com]}]
  containers: [{name: cart, image: cart}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
  allow:
  - {cidrs: [192.0.2.7/32], ports: [443]}
