apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: first, protocol: TCP, port: 9001}
  - {name: second, protocol: TCP, port: 9002}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: first}
spec:
  parentRefs: [{name: edge}]
  rules:
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: second}
spec:
  parentRefs: [{name: edge, sectionName: second}]
  rules:
  - backendRefs: [{name: shop, port: 80}]
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: first, protocol: TCP, port: 9001}
  - {name: second, protocol: TCP, port: 9002}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: first}
spec:
  parentRefs: [{name: edge, sectionName: first}]
  rules:
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: second}
spec:
  parentRefs: [{name: edge, sectionName: second}]
  rules:
  - backendRefs: [{name: shop, port: 80}]
