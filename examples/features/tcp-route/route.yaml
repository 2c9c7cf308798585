apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: split
spec:
  # Without sectionName, the route would attach to every TCP listener of the Gateway.
  parentRefs:
  - {name: edge, sectionName: split}
  rules:
  - backendRefs:
    - {name: stable, port: 80, weight: 3}
    - {name: canary, port: 80, weight: 1}
